package io.varve.gateway.identity;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.linecorp.armeria.common.RequestHeaders;
import io.varve.client.VarveException;
import io.varve.gateway.http.Authenticator;
import io.varve.gateway.http.Caller;
import io.varve.gateway.http.Problem;
import io.varve.gateway.http.ProblemCode;
import io.varve.gateway.http.ProblemException;
import io.varve.gateway.http.Problems;
import io.varve.gateway.http.Workers;
import io.varve.gateway.identity.JwtCodec.Claims;
import io.varve.gateway.identity.JwtCodec.Kind;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Authenticates callers by token. Thread-safe; never blocks. */
final class TokenAuthenticator implements Authenticator {
  private static final Logger LOG = LoggerFactory.getLogger(TokenAuthenticator.class);

  /** About 1 KiB each. Well above the default stream limit, since open streams are rechecked. */
  private static final int MAX_VERIFIED = 25_000;

  /** Evicting a renewal only forces its streams to reconnect. */
  private static final int MAX_RENEWALS = 20_000;

  private static final Duration RETRY = Duration.ofSeconds(1);

  private static final CompletableFuture<Optional<Login>> NO_LOGIN =
      CompletableFuture.completedFuture(Optional.empty());

  private final JwtCodec texts;
  private final IdentityCache identities;
  private final IdentityOptions options;
  private final Logins logins;
  private final Workers signatures;
  private final Cache<String, Claims> verified =
      Caffeine.newBuilder().maximumSize(MAX_VERIFIED).build();

  /** The latest renewal of each token at this gateway. Open streams still present the old JWT. */
  private final Cache<UUID, Claims> renewals =
      Caffeine.newBuilder().maximumSize(MAX_RENEWALS).build();

  TokenAuthenticator(
      JwtCodec texts,
      IdentityCache identities,
      IdentityOptions options,
      Logins logins,
      Workers signatures) {
    this.signatures = signatures;
    this.logins = logins;
    this.texts = texts;
    this.identities = identities;
    this.options = options;
  }

  @Override
  public CompletableFuture<Caller> authenticate(RequestHeaders headers) {
    return identify(headers).thenApply(Identified::caller);
  }

  @Override
  public CompletableFuture<Caller> authenticateLinearizably(RequestHeaders headers) {
    return authenticate(headers)
        .thenCompose(cached ->
            identities.refresh(IdentityRecords.clientKey(cached.clientId().orElseThrow())))
        .thenCompose(refreshed -> authenticate(headers));
  }

  /** Identifies the client from the request's token. */
  CompletableFuture<Identified> identify(RequestHeaders headers) {
    try {
      String token = Credentials.token(headers).orElseThrow(() -> Credentials.missing(headers));
      Claims known = verified.getIfPresent(token);
      if (known != null) {
        return identify(current(known));
      }
      return logins.isExternal(token)
          ? logins.verify(token).thenCompose(this::withoutKey)
          : signatures.run(() -> current(verify(token))).thenCompose(this::identify);
    } catch (ProblemException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /** Identifies the client of a gateway token, without checking expiry. */
  CompletableFuture<Identified> identify(Claims claims) {
    return identities
        .newest(IdentityRecords.clientKey(claims.clientId()))
        .thenCombine(
            identities.newest(IdentityRecords.tokenKey(claims.id())),
            (client, token) -> identified(claims, client, token))
        .thenCompose(this::unlessUserIsRevoked)
        .exceptionally(failure -> {
          throw lookupFailure(failure);
        });
  }

  /** Records a renewal, which also extends the token's earlier JWTs. */
  void renewed(Claims claims) {
    renewals
        .asMap()
        .merge(
            claims.id(), claims, (old, next) -> old.expires().isAfter(next.expires()) ? old : next);
  }

  private CompletableFuture<Identified> unlessUserIsRevoked(Identified client) {
    if (client.user().isEmpty()) {
      return CompletableFuture.completedFuture(client);
    }
    return identities
        .newest(IdentityRecords.userKey(client.user().get()))
        .thenApply(fact -> {
          requireNotRevoked(client.user().get(), fact);
          return client;
        });
  }

  static void requireNotRevoked(String user, IdentityState fact) {
    if (fact != IdentityState.Nothing.INSTANCE) {
      throw new ProblemException(
          Problem.of(ProblemCode.CLIENT_REVOKED, "user '" + user + "' was revoked"));
    }
  }

  /** Returns the client's effective grants. */
  Grants grants(ClientRecord record) {
    return options
        .effective(record.grants().orElse(options.defaultGrants()), record.user())
        .of(record.clientId());
  }

  /** Returns the effective grants that a login gives a client. */
  Grants grants(Login login, String clientId) {
    return options.effective(login.grants(), Optional.of(login.user())).of(clientId);
  }

  /** Logs a malformed record and returns the error for the caller. */
  static ProblemException unreadable(IdentityState.Unreadable record) {
    LOG.error("denying access because of a malformed identity record: {}", record.why());
    return new ProblemException(
        Problem.of(ProblemCode.INTERNAL, "the client's record in the log cannot be read"));
  }

  static ProblemException revoked(String clientId) {
    return new ProblemException(
        Problem.of(ProblemCode.CLIENT_REVOKED, "client '" + clientId + "' was revoked"));
  }

  /** Verifies the login sent with a token request, if any. */
  CompletableFuture<Optional<Login>> login(RequestHeaders headers) {
    return logins.hasIssuers()
        ? Credentials.token(headers)
            .map(token -> logins.verify(token).thenApply(Optional::of))
            .orElse(NO_LOGIN)
        : NO_LOGIN;
  }

  /** Identifies a user who presents the issuer's token directly. */
  private CompletableFuture<Identified> withoutKey(Login login) {
    String clientId = Login.clientId(login.user());
    return unlessUserIsRevoked(
            new Identified(
                clientId,
                grants(login, clientId),
                login.expires(),
                Optional.of(login.user()),
                login.ungranted(),
                Optional.empty()))
        .thenCombine(
            identities.newest(IdentityRecords.clientKey(clientId)),
            (client, fact) -> {
              if (fact instanceof IdentityState.Unreadable unreadable) {
                throw unreadable(unreadable);
              }
              if (fact instanceof IdentityState.Client known && known.record().revoked()) {
                throw revoked(clientId);
              }
              return client;
            })
        .exceptionally(failure -> {
          throw lookupFailure(failure);
        });
  }

  /** Verifies a token's signature, and caches the result. */
  Claims verify(String token) {
    Claims claims = texts.verifySignature(Kind.TOKEN, token);
    verified.put(token, claims);
    return claims;
  }

  /** Returns a token's latest renewal, unless that has expired or the key was removed. */
  private Claims current(Claims known) {
    texts.requireKey(Kind.TOKEN, known);
    Claims renewed = renewals.getIfPresent(known.id());
    Claims newest = renewed != null && renewed.expires().isAfter(known.expires()) ? renewed : known;
    texts.requireTime(Kind.TOKEN, newest);
    return newest;
  }

  private Identified identified(Claims claims, IdentityState client, IdentityState token) {
    if (client instanceof IdentityState.Unreadable unreadable) {
      throw unreadable(unreadable);
    }
    if (!(client instanceof IdentityState.Client known)) {
      // The log was replaced after the token was issued; the client may get a new token.
      throw Kind.TOKEN.refused("belongs to a client that is not registered in this log");
    }
    ClientRecord record = known.record();
    if (record.revoked()) {
      throw revoked(record.clientId());
    }
    if (claims.more().path("gen").asLong(-1) != record.generation()) {
      throw Kind.TOKEN.refused("was issued before its client was revoked");
    }
    if (token != IdentityState.Nothing.INSTANCE) {
      throw Kind.TOKEN.refused("was revoked");
    }
    return new Identified(
        claims.clientId(),
        grants(record),
        claims.expires(),
        record.user(),
        claims.more().path(TokenIssuer.UNGRANTED).asString(""),
        Optional.of(claims));
  }

  /** Fails closed: maps a failed lookup to a retryable error. */
  private static CompletionException lookupFailure(Throwable failure) {
    Throwable cause = Problems.unwrap(failure);
    if (cause instanceof VarveException varve) {
      return new CompletionException(
          new ProblemException(
              switch (varve.code()) {
                case OVERLOADED -> Problems.of(varve);
                default ->
                    Problems.withoutCause(
                            ProblemCode.UNAVAILABLE, "the gateway cannot look up the client", varve)
                        .retryAfter(RETRY);
              }));
    }
    return new CompletionException(cause);
  }

  /**
   * An authenticated client.
   *
   * @param claims the claims of a gateway token; empty for an issuer's token
   */
  record Identified(
      String clientId,
      Grants grants,
      Instant expires,
      Optional<String> user,
      String ungranted,
      Optional<Claims> claims) {
    Caller caller() {
      return new Caller(
          Optional.of(clientId),
          grants,
          Optional.of(expires),
          user,
          ungranted,
          claims.filter(token -> TokenIssuer.maxExpiry(token).isAfter(expires)).isPresent());
    }
  }
}
