package io.varve.gateway.endpoints;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpResponse;
import io.varve.client.AmbiguousLogException;
import io.varve.client.FailedPreconditionException;
import io.varve.client.LogMovedException;
import io.varve.client.PermissionDeniedException;
import io.varve.client.VarveClient;
import io.varve.gateway.cluster.Cluster;
import io.varve.gateway.cluster.ServedLogs;
import io.varve.gateway.http.Access;
import io.varve.gateway.http.Exchange;
import io.varve.gateway.http.HttpResponses;
import io.varve.gateway.http.Problems;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BiFunction;

/** Shared handling for requests about a log rather than its events. */
final class LogCalls {

  private LogCalls() {}

  /** Runs {@code call} with the request's log and its identity, and responds with the JSON. */
  static CompletableFuture<HttpResponse> answer(
      Exchange exchange, BiFunction<VarveClient, UUID, CompletableFuture<String>> call) {
    Cluster log = ServedLogs.of(exchange);
    return log.identity()
        .thenCompose(identity ->
            log.call(exchange.expectedIdentity(), client -> call.apply(client, identity))
                .thenApply(body ->
                    HttpResponses.json(
                        identity,
                        body,
                        headers -> headers.set(HttpHeaderNames.CACHE_CONTROL, "no-store"))))
        .exceptionally(failure -> {
          Throwable cause = Problems.unwrap(failure);
          // The operator can fix these, so do not mask them as gateway errors.
          throw cause instanceof PermissionDeniedException
                  || (cause instanceof FailedPreconditionException
                      && !(cause instanceof LogMovedException
                          || cause instanceof AmbiguousLogException))
              ? Access.denied("the cluster denied this gateway access: " + cause.getMessage(), "")
              : new CompletionException(cause);
        });
  }
}
