package io.varve.gateway.http;

import com.linecorp.armeria.common.RequestHeaders;
import java.util.concurrent.CompletableFuture;

/** Authenticates requests. Thread-safe. */
@FunctionalInterface
public interface Authenticator {

  /**
   * Identifies the caller from {@code Authorization: Bearer TOKEN} or, for {@code GET} and {@code
   * HEAD}, the cookie.
   *
   * <p>The future fails with a {@link ProblemException}: 401 if the token is missing or invalid,
   * 403 if the client is revoked.
   */
  CompletableFuture<Caller> authenticate(RequestHeaders headers);

  /**
   * Like {@link #authenticate}, but reads the caller's grants from a majority, not from a cache.
   */
  default CompletableFuture<Caller> authenticateLinearizably(RequestHeaders headers) {
    return authenticate(headers);
  }
}
