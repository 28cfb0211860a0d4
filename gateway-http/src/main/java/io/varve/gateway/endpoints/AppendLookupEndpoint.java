package io.varve.gateway.endpoints;

import com.linecorp.armeria.common.HttpResponse;
import io.varve.client.AppendId;
import io.varve.client.AppendLookup;
import io.varve.client.internal.json.ResultJson;
import io.varve.gateway.cluster.ServedLogs;
import io.varve.gateway.http.Access;
import io.varve.gateway.http.Endpoint;
import io.varve.gateway.http.Exchange;
import io.varve.gateway.http.HttpResponses;
import io.varve.gateway.http.Query;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/** {@code GET /v1/appends/{id}}: the outcome of a live append. */
final class AppendLookupEndpoint implements Endpoint {

  @Override
  public CompletableFuture<HttpResponse> answer(Exchange exchange) {
    UUID id = Query.uuid("id", exchange.context().pathParam("id"));
    String known = exchange.query().required("knownPosition");
    AppendId appendId = new AppendId(id, Query.number("knownPosition", known, 0, Long.MAX_VALUE));
    return ServedLogs.of(exchange)
        .call(
            exchange.expectedIdentity(),
            client ->
                client
                    .getAppendAsync(appendId)
                    .thenApply(
                        lookup -> answer(exchange, client.logIdentity().orElseThrow(), lookup)));
  }

  private static HttpResponse answer(Exchange exchange, UUID identity, AppendLookup lookup) {
    if (lookup.appended().isEmpty()) {
      return HttpResponses.json(
          identity,
          HttpResponses.object(
              identity,
              out -> {
                out.writeStringProperty("outcome", "unknown-id");
                out.writeNumberProperty("head", lookup.head());
              }));
    }
    for (String source : lookup.appended().get().versions().keySet()) {
      if (!Access.mayReadOrAppend(exchange.caller(), source)) {
        throw Access.denied("this client has no grant for a source that the append wrote to", "id");
      }
    }
    String result = HttpResponses.withIdentity(identity, ResultJson.write(lookup.appended().get()));
    return HttpResponses.json(
        identity, result.substring(0, result.length() - 1) + ",\"head\":" + lookup.head() + "}");
  }
}
