package io.varve.gateway.endpoints;

import com.linecorp.armeria.common.HttpResponse;
import io.varve.client.SourceState;
import io.varve.gateway.cluster.ServedLogs;
import io.varve.gateway.http.Access;
import io.varve.gateway.http.Endpoint;
import io.varve.gateway.http.Exchange;
import io.varve.gateway.http.HttpResponses;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import tools.jackson.core.JsonGenerator;

/** {@code GET /v1/source}: a source's state, with its version as the ETag. */
final class SourceEndpoint implements Endpoint {

  @Override
  public CompletableFuture<HttpResponse> answer(Exchange exchange) {
    String source = exchange.query().required("source");
    exchange.authorizeRead(caller -> Access.requireRead(caller, source, "source"));
    var consistency = exchange.query().consistency(false);
    return ServedLogs.of(exchange)
        .call(
            exchange.expectedIdentity(),
            client ->
                client
                    .sourceAsync(source, consistency)
                    .thenApply(state -> {
                      UUID identity = client.logIdentity().orElseThrow();
                      return HttpResponses.tagged(
                          exchange,
                          identity,
                          "\"" + state.version() + "\"",
                          HttpResponses.object(
                              identity,
                              out -> {
                                out.writeStringProperty("source", source);
                                out.writeNumberProperty("version", state.version());
                                out.writeNumberProperty("lastPosition", state.lastPosition());
                                writeExpired(out, state);
                                out.writeNumberProperty("head", state.head());
                              }));
                    }));
  }

  static void writeExpired(JsonGenerator out, SourceState state) {
    if (state.expiredUpToVersion() > 0) {
      out.writeNumberProperty("expiredUpToVersion", state.expiredUpToVersion());
    }
  }
}
