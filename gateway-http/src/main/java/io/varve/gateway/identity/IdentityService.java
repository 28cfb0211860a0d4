package io.varve.gateway.identity;

import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.server.ServerBuilder;
import io.varve.gateway.cluster.Cluster;
import io.varve.gateway.http.Authenticator;
import io.varve.gateway.http.Caller;
import io.varve.gateway.http.Router;
import io.varve.gateway.http.Workers;
import io.varve.sources.LogNames;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Authenticates requests and serves the routes under {@code /v1/identity}.
 *
 * <p>A client requests a challenge for its key, signs it, and exchanges it for a token, which any
 * gateway with the same signing keys and audience accepts. Clients, revocations and used challenges
 * are stored in the log ({@link IdentityRecords}). The gateway holds only a cache, which a
 * subscription keeps current.
 *
 * <p>Fails closed: while the cluster is unreachable, callers whose records are not cached get 503.
 * Thread-safe; never blocks an event loop.
 */
public final class IdentityService implements Authenticator, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(IdentityService.class);

  private static final long RELOAD_MILLIS = 1_000;
  private static final long WARN_MINUTES = 10;

  /** Enough for the tokens of all devices that fail over from another gateway. */
  private static final int QUEUED_SIGNATURES = 16_384;

  private final IdentityRoutes routes;
  private final ClientAdministration administration;
  private final Logins logins;
  private final Authenticator authenticator;
  private final Optional<IdentityCache> cache;
  private final ScheduledExecutorService timer;

  /** Signs and verifies, apart from the threads that serve connected devices. */
  private final Workers signatures =
      new Workers(
          "varve-gateway-sign", "signatures", Workers.HALF_THE_PROCESSORS, QUEUED_SIGNATURES);

  /**
   * Starts the service.
   *
   * @param own the gateway's main log; identity records are always in its cluster's default log
   * @param configured the authentication settings
   * @param clock the clock for token expiry; must be within a few seconds of the other gateways'
   * @throws IdentityFormatException if the signing key file is unusable
   */
  public IdentityService(Cluster own, IdentityOptions configured, Clock clock) {
    Cluster cluster = own.log(LogNames.DEFAULT);
    IdentityOptions options = configured.before(own.name());
    this.administration = new ClientAdministration(cluster, options.administrators());
    this.logins = new Logins(options.issuers(), clock);
    this.timer =
        Executors.newSingleThreadScheduledExecutor(task -> {
          Thread thread = new Thread(task, "varve-gateway-identity");
          thread.setDaemon(true);
          return thread;
        });
    try {
      if (options.mode() == IdentityMode.OPEN) {
        Caller everybody =
            new Caller(
                Optional.empty(),
                Grants.everything().in(List.of(Grants.EVERYTHING)),
                Optional.empty());
        this.authenticator = headers -> CompletableFuture.completedFuture(everybody);
        this.cache = Optional.empty();
        this.routes = new IdentityRoutes(options, Optional.empty());
        every(WARN_MINUTES, TimeUnit.MINUTES, IdentityService::warn);
      } else {
        SigningKeys keys =
            SigningKeys.open(options.signingKeys().orElseThrow(), options.createSigningKeys());
        JwtCodec texts = new JwtCodec(keys, options.audience(), clock);
        IdentityCache identities = new IdentityCache(cluster, timer);
        TokenAuthenticator tokens =
            new TokenAuthenticator(texts, identities, options, logins, signatures);
        TokenIssuer issuer =
            new TokenIssuer(cluster, options, texts, identities, tokens, signatures, clock);
        this.authenticator = tokens;
        this.cache = Optional.of(identities);
        this.routes =
            new IdentityRoutes(options, Optional.of(new IdentityRoutes.Keys(tokens, issuer)));
        every(RELOAD_MILLIS, TimeUnit.MILLISECONDS, keys::reload);
      }
    } catch (RuntimeException e) {
      timer.shutdownNow();
      throw e;
    }
  }

  @Override
  public CompletableFuture<Caller> authenticate(RequestHeaders headers) {
    return authenticator.authenticate(headers);
  }

  @Override
  public CompletableFuture<Caller> authenticateLinearizably(RequestHeaders headers) {
    return authenticator.authenticateLinearizably(headers);
  }

  /** Adds the identity routes to a server. */
  public void addTo(ServerBuilder server, Router router) {
    routes.addTo(server, router);
    administration.addTo(server, router);
  }

  /** Stops background work. Does not close the cluster. Idempotent. */
  @Override
  public void close() {
    cache.ifPresent(IdentityCache::close);
    logins.close();
    signatures.close();
    timer.shutdownNow();
  }

  private void every(long time, TimeUnit unit, Runnable task) {
    var _ = timer.scheduleWithFixedDelay(task, 0, time, unit);
  }

  private static void warn() {
    LOG.warn(
        "THIS GATEWAY IS OPEN: anyone who can reach it can read and append everything, as any"
            + " client. Use this only for trials; otherwise set the identity mode to 'keys'");
  }
}
