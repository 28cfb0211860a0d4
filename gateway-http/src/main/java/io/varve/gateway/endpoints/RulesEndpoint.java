package io.varve.gateway.endpoints;

import com.linecorp.armeria.common.HttpResponse;
import io.varve.client.Rule;
import io.varve.client.internal.json.RuleJson;
import io.varve.gateway.cluster.ServedLogs;
import io.varve.gateway.http.Access;
import io.varve.gateway.http.Endpoint;
import io.varve.gateway.http.Exchange;
import io.varve.gateway.http.HttpResponses;
import io.varve.gateway.http.Workers;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/** {@code GET /v1/rules}: a log's retention rules. */
final class RulesEndpoint implements Endpoint {
  private final Workers reading;

  RulesEndpoint(Workers reading) {
    this.reading = reading;
  }

  @Override
  public CompletableFuture<HttpResponse> answer(Exchange exchange) {
    Access.requireReadEverything(exchange.caller(), "viewing retention rules");
    return ServedLogs.of(exchange)
        .call(
            exchange.expectedIdentity(),
            client -> reading.run(() -> json(client.head().logIdentity(), client.rules().list())));
  }

  private static HttpResponse json(UUID identity, List<Rule> rules) {
    return HttpResponses.json(
        identity,
        HttpResponses.object(
            identity,
            out -> {
              out.writeArrayPropertyStart("rules");
              for (Rule rule : rules) {
                out.writeStartObject();
                RuleJson.writeFields(out, rule);
                out.writeEndObject();
              }
              out.writeEndArray();
            }));
  }
}
