package io.varve.gateway.endpoints;

import com.linecorp.armeria.common.HttpResponse;
import io.varve.client.internal.json.Json;
import io.varve.gateway.cluster.ServedLogs;
import io.varve.gateway.http.Endpoint;
import io.varve.gateway.http.Exchange;
import io.varve.gateway.http.HttpResponses;
import java.util.concurrent.CompletableFuture;

/** {@code GET /v1/head}. */
final class HeadEndpoint implements Endpoint {

  @Override
  public CompletableFuture<HttpResponse> answer(Exchange exchange) {
    var consistency = exchange.query().consistency(false);
    return ServedLogs.of(exchange)
        .call(
            exchange.expectedIdentity(),
            client ->
                client
                    .headAsync(consistency)
                    .thenApply(head ->
                        HttpResponses.json(
                            head.logIdentity(),
                            HttpResponses.object(
                                head.logIdentity(),
                                out -> {
                                  out.writeNumberProperty("head", head.position());
                                  if (head.recorded().isPresent()) {
                                    out.writeStringProperty(
                                        "recorded", Json.time(head.recorded().get()));
                                  }
                                }))));
  }
}
