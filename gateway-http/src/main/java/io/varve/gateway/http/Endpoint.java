package io.varve.gateway.http;

import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.RequestHeaders;
import java.util.concurrent.CompletableFuture;

/** Handles one HTTP method of a route. Must not block. Thread-safe. */
@FunctionalInterface
public interface Endpoint {
  /** Handles a request. {@link Problems} maps exceptions and failed futures to responses. */
  CompletableFuture<HttpResponse> answer(Exchange exchange);

  /** Returns the response for a request that failed before or in {@link #answer}. */
  default HttpResponse refuse(RequestHeaders request, Problem problem) {
    return problem.toResponse();
  }
}
