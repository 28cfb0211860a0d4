package io.varve.gateway.endpoints;

import com.linecorp.armeria.common.HttpResponse;
import io.varve.client.IndexStatus;
import io.varve.client.internal.json.IndexJson;
import io.varve.gateway.cluster.ServedLogs;
import io.varve.gateway.http.Access;
import io.varve.gateway.http.Endpoint;
import io.varve.gateway.http.Exchange;
import io.varve.gateway.http.HttpResponses;
import io.varve.gateway.http.Workers;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/** {@code GET /v1/indexes}: a log's field indexes. */
final class IndexesEndpoint implements Endpoint {
  private final Workers reading;

  IndexesEndpoint(Workers reading) {
    this.reading = reading;
  }

  @Override
  public CompletableFuture<HttpResponse> answer(Exchange exchange) {
    Access.requireReadEverything(exchange.caller(), "viewing field indexes");
    return ServedLogs.of(exchange)
        .call(
            exchange.expectedIdentity(),
            client ->
                reading.run(() -> json(client.head().logIdentity(), client.indexes().list())));
  }

  private static HttpResponse json(UUID identity, List<IndexStatus> indexes) {
    return HttpResponses.json(
        identity,
        HttpResponses.object(
            identity,
            out -> {
              out.writeArrayPropertyStart("indexes");
              for (IndexStatus index : indexes) {
                out.writeStartObject();
                IndexJson.writeFields(out, index);
                out.writeEndObject();
              }
              out.writeEndArray();
            }));
  }
}
