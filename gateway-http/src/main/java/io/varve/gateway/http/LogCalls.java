package io.varve.gateway.http;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpResponse;
import io.varve.client.FailedPreconditionException;
import io.varve.client.PermissionDeniedException;
import io.varve.client.VarveClient;
import io.varve.gateway.cluster.Cluster;
import io.varve.gateway.cluster.ServedLogs;
import io.varve.gateway.web.Access;
import io.varve.gateway.web.Answers;
import io.varve.gateway.web.Exchange;
import io.varve.gateway.web.Problems;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BiFunction;

/** Answers requests that are about a log, but not about its events. */
final class LogCalls {

  private LogCalls() {}

  /** Answers with the JSON that a call makes, which is given the request's log and its identity. */
  static CompletableFuture<HttpResponse> answer(
      Exchange exchange, BiFunction<VarveClient, UUID, CompletableFuture<String>> call) {
    Cluster log = ServedLogs.of(exchange);
    return log.identity()
        .thenCompose(
            identity ->
                log.call(exchange.expectedIdentity(), client -> call.apply(client, identity))
                    .thenApply(
                        body ->
                            Answers.json(
                                identity,
                                body,
                                headers -> headers.set(HttpHeaderNames.CACHE_CONTROL, "no-store"))))
        .exceptionally(
            failure -> {
              Throwable cause = Problems.unwrap(failure);
              // Whoever runs the gateway can mend these, so they are not hidden as its own trouble.
              throw cause instanceof PermissionDeniedException
                      || cause instanceof FailedPreconditionException
                  ? Access.denied("the cluster refuses this gateway: " + cause.getMessage(), "")
                  : new CompletionException(cause);
            });
  }
}
