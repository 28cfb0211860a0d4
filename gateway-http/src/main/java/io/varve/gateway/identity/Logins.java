package io.varve.gateway.identity;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.linecorp.armeria.common.util.ThreadFactories;
import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.KeySourceException;
import com.nimbusds.jose.proc.BadJOSEException;
import com.nimbusds.jose.proc.DefaultJOSEObjectTypeVerifier;
import com.nimbusds.jose.proc.JWSVerificationKeySelector;
import com.nimbusds.jose.proc.SecurityContext;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import com.nimbusds.jwt.proc.DefaultJWTClaimsVerifier;
import com.nimbusds.jwt.proc.DefaultJWTProcessor;
import com.nimbusds.jwt.proc.JWTProcessor;
import io.varve.gateway.web.Problem;
import io.varve.gateway.web.ProblemCode;
import io.varve.gateway.web.ProblemException;
import java.text.ParseException;
import java.time.Clock;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** Verifies the tokens of trusted issuers, on threads of its own. Thread-safe. */
final class Logins implements AutoCloseable {
  private static final int THREADS = 4;
  private static final int WAITING = 512;
  private static final int MAX_VERIFIED = 5_000;
  private static final int MAX_USER_BYTES = 400;
  private static final Duration RETRY = Duration.ofSeconds(2);

  private record Trusted(Issuer issuer, JWTProcessor<SecurityContext> verifier) {}

  private final Map<String, Trusted> byUrl = new HashMap<>();
  private final Clock clock;

  /** Not for long: an issuer may withdraw a key. */
  private final Cache<String, Login> verified =
      Caffeine.newBuilder()
          .maximumSize(MAX_VERIFIED)
          .expireAfterWrite(Duration.ofMinutes(1))
          .build();

  private final ExecutorService threads =
      new ThreadPoolExecutor(
          THREADS,
          THREADS,
          0,
          TimeUnit.SECONDS,
          new ArrayBlockingQueue<>(WAITING),
          ThreadFactories.newThreadFactory("varve-gateway-login", true));

  Logins(List<Issuer> issuers, Clock clock) {
    this.clock = clock;
    for (Issuer issuer : issuers) {
      DefaultJWTProcessor<SecurityContext> verifier = new DefaultJWTProcessor<>();
      verifier.setJWSTypeVerifier(
          new DefaultJOSEObjectTypeVerifier<>(
              JOSEObjectType.JWT,
              new JOSEObjectType("at+jwt"),
              new JOSEObjectType("application/at+jwt"),
              null));
      // Signatures by public keys only: neither "none" nor a shared secret.
      Set<JWSAlgorithm> algorithms = new HashSet<>(JWSAlgorithm.Family.RSA);
      algorithms.addAll(JWSAlgorithm.Family.EC);
      verifier.setJWSKeySelector(
          new JWSVerificationKeySelector<>(algorithms, new IssuerKeys(issuer)));
      verifier.setJWTClaimsSetVerifier(
          new DefaultJWTClaimsVerifier<>(
              issuer.audience(),
              new JWTClaimsSet.Builder().issuer(issuer.url()).build(),
              Set.of("sub", "exp")));
      byUrl.put(issuer.url(), new Trusted(issuer, verifier));
    }
  }

  boolean hasIssuers() {
    return !byUrl.isEmpty();
  }

  /** Whether a token says that it is of somebody else than gateways, and there are issuers. */
  boolean isMeant(String token) {
    return hasIssuers()
        && (verified.getIfPresent(token) != null
            || issuerOf(token).filter(url -> url.contains("://")).isPresent());
  }

  /** What a token says. The future fails with a {@link ProblemException}. */
  CompletableFuture<Login> verify(String token) {
    Login known = verified.getIfPresent(token);
    try {
      return (known != null
              ? CompletableFuture.completedFuture(known)
              : CompletableFuture.supplyAsync(() -> read(token), threads))
          .thenApply(this::unexpired);
    } catch (RejectedExecutionException e) {
      return CompletableFuture.failedFuture(
          new ProblemException(
              Problem.of(ProblemCode.OVERLOADED, WAITING + " logins wait to be checked already")
                  .retryAfter(RETRY)));
    }
  }

  private Login unexpired(Login login) {
    if (!clock.instant().isBefore(login.expires())) {
      throw refused("ended at " + login.expires());
    }
    return login;
  }

  private Login read(String token) {
    Trusted trusted =
        issuerOf(token)
            .map(byUrl::get)
            .orElseThrow(
                () -> refused("is no signed JSON Web Token of an issuer that this gateway trusts"));
    Issuer issuer = trusted.issuer();
    try {
      JWTClaimsSet claims = trusted.verifier().process(token, null);
      String subject = Objects.requireNonNullElse(claims.getSubject(), "");
      String user = issuer.userPrefix() + subject;
      if (subject.isEmpty() || user.getBytes(UTF_8).length > MAX_USER_BYTES) {
        throw refused("must have a 'sub' of 1 to " + MAX_USER_BYTES + " bytes");
      }
      Grants grants =
          new Grants(issuer.read().of(claims.getClaims()), issuer.append().of(claims.getClaims()));
      Login login = new Login(user, grants, claims.getExpirationTime().toInstant());
      verified.put(token, login);
      return login;
    } catch (KeySourceException e) {
      throw new ProblemException(
          Problem.of(
                  ProblemCode.UNAVAILABLE,
                  "the keys of " + issuer.url() + " cannot be fetched now: " + e.getMessage())
              .retryAfter(RETRY));
    } catch (ParseException | BadJOSEException | JOSEException | IllegalArgumentException e) {
      throw refused("is not valid: " + e.getMessage());
    }
  }

  private static Optional<String> issuerOf(String token) {
    try {
      return Optional.ofNullable(SignedJWT.parse(token).getJWTClaimsSet().getIssuer());
    } catch (ParseException | RuntimeException e) { // Whatever a stranger made up.
      return Optional.empty();
    }
  }

  private static ProblemException refused(String why) {
    return new ProblemException(
        Problem.of(ProblemCode.UNAUTHENTICATED, "the login " + why, "Authorization"));
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }
}
