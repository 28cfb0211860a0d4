package io.varve.node.security;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.varve.node.scheduling.Time;
import io.varve.statemachine.LogClosedException;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.StoreException;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongUnaryOperator;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Validates secrets against the configured tokens and those stored in the log. Thread-safe. */
public final class AccessTokens {

  private static final Logger LOG = LoggerFactory.getLogger(AccessTokens.class);

  private final ConfiguredTokens configured;
  private final Supplier<Map<String, AccessToken>> stored;
  private final Supplier<CompletableFuture<Void>> readBarrier;
  private final LogReader reader;
  private final LongUnaryOperator exchangeVersion;
  private final Time time;
  private final InstantSource wall;
  private final AtomicBoolean confirming = new AtomicBoolean();

  private volatile Map<String, AccessToken> byHash = Map.of();
  private volatile boolean lacksAChange;
  private volatile long validUntilNanos;

  /**
   * Becomes {@link #validUntilNanos} once the tokens have been read after the leader's
   * confirmation.
   */
  private volatile long confirmedUntilNanos;

  /**
   * Creates a validator that accepts no stored token until it is {@linkplain #refresh refreshed}.
   *
   * @param readBarrier completes when the reader has all previously acknowledged writes
   * @param exchangeVersion takes the version of this node's tokens, and returns the peers' newest
   */
  public AccessTokens(
      ConfiguredTokens configured,
      LogReader reader,
      Supplier<CompletableFuture<Void>> readBarrier,
      LongUnaryOperator exchangeVersion,
      Time time,
      InstantSource wall) {
    this.reader = reader;
    this.exchangeVersion = exchangeVersion;
    this.time = time;
    this.wall = wall;
    this.validUntilNanos = time.nanoTime();
    this.confirmedUntilNanos = validUntilNanos;
    this.configured = configured;
    this.stored =
        AccessToken.ALL.follow(
            reader,
            all -> all.collect(Collectors.toMap(AccessToken::hash, token -> token, (a, b) -> b)));
    this.readBarrier = readBarrier;
  }

  /**
   * Returns a cheap supplier of a secret's current permissions. It throws a {@code
   * StatusRuntimeException} with the reason if the secret is not accepted.
   */
  public Supplier<Grant> grantOf(String secret) {
    String hash = AccessToken.hashOf(secret);
    Optional<Grant> fixed = configured.grantOf(hash);
    if (fixed.isPresent()) {
      return fixed::get;
    }
    if (!byHash.containsKey(hash)) {
      read(); // The token may have just been created.
    }
    return () -> grant(hash);
  }

  private Grant grant(String hash) {
    if (isStale() && confirmedUntilNanos != validUntilNanos) {
      read();
    }
    if (isStale()) {
      throw Status.UNAVAILABLE
          .withDescription(
              "this node cannot check tokens: it has not heard from a leader within"
                  + " security.tokenGrace, and may have missed a revocation")
          .asRuntimeException();
    }
    if (lacksAChange) {
      throw Status.UNAVAILABLE
          .withDescription(
              "this node cannot check tokens: it has not yet applied a change that another node has")
          .asRuntimeException();
    }
    AccessToken token = byHash.get(hash);
    if (token == null) {
      throw refused("the token is not known to this cluster");
    }
    if (token.revoked()) {
      throw refused("the token '" + token.grant().name() + "' was revoked");
    }
    if (token.hasExpired(wall.instant())) {
      throw refused(
          "the token '" + token.grant().name() + "' expired at " + token.expires().orElseThrow());
    }
    return token.grant();
  }

  private static StatusRuntimeException refused(String why) {
    return Status.UNAUTHENTICATED.withDescription(why).asRuntimeException();
  }

  /**
   * Reloads changed tokens and confirms with the leader that they are current. Call several times a
   * second.
   */
  public void refresh() {
    read();
    if (confirming.compareAndSet(false, true)) {
      long asked = time.nanoTime();
      var _ =
          readBarrier
              .get()
              .whenComplete((done, failure) -> {
                if (failure == null) {
                  confirmedUntilNanos = asked + configured.grace().toNanos();
                }
                confirming.set(false);
              });
    }
  }

  private boolean isStale() {
    return time.nanoTime() - validUntilNanos >= 0;
  }

  private synchronized void read() {
    try {
      long confirmed = confirmedUntilNanos;
      long version = AccessToken.ALL.version(reader);
      byHash = stored.get();
      lacksAChange = exchangeVersion.applyAsLong(version) > version;
      validUntilNanos = confirmed;
    } catch (LogClosedException | StoreException e) {
      // The known tokens stay valid until their grace period ends.
      LOG.debug("cannot read the access tokens", e);
    }
  }
}
