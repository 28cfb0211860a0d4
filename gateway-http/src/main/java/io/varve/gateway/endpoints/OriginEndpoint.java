package io.varve.gateway.endpoints;

import com.linecorp.armeria.common.HttpResponse;
import io.varve.client.OriginProgress;
import io.varve.client.internal.api.InternalClient;
import io.varve.client.internal.api.OriginCut;
import io.varve.gateway.cluster.ServedLogs;
import io.varve.gateway.http.Endpoint;
import io.varve.gateway.http.Exchange;
import io.varve.gateway.http.HttpResponses;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/** {@code GET /v1/origin}: the last sequence number that has committed from a client's buffer. */
final class OriginEndpoint implements Endpoint {

  @Override
  public CompletableFuture<HttpResponse> answer(Exchange exchange) {
    String bufferId = exchange.query().required("bufferId");
    String clientId = exchange.caller().origin(exchange.query().name("clientId"));
    var consistency = exchange.query().consistency(false);
    Optional<UUID> formerLog = exchange.query().uuid("formerLog");
    return ServedLogs.of(exchange)
        .call(
            exchange.expectedIdentity(),
            client ->
                client
                    .originProgressAsync(clientId, bufferId, consistency)
                    .thenCombine(
                        formerLog
                            .map(former ->
                                InternalClient.of(client)
                                    .originCutAsync(clientId, bufferId, former))
                            .orElse(CompletableFuture.completedFuture(Optional.empty())),
                        (progress, cut) ->
                            response(
                                client.logIdentity().orElseThrow(),
                                clientId,
                                bufferId,
                                progress,
                                cut)));
  }

  private static HttpResponse response(
      UUID identity,
      String clientId,
      String bufferId,
      OriginProgress progress,
      Optional<OriginCut> cut) {
    return HttpResponses.json(
        identity,
        HttpResponses.object(
            identity,
            out -> {
              out.writeStringProperty("clientId", clientId);
              out.writeStringProperty("bufferId", bufferId);
              out.writeNumberProperty("landedThrough", progress.lastSequence());
              out.writeNumberProperty("head", progress.head());
              if (progress.lostEvents() > 0) {
                out.writeNumberProperty("lostEvents", progress.lostEvents());
              }
              if (cut.isPresent()) {
                out.writeNumberProperty("cutAfter", cut.get().lastSequence());
                out.writeNumberProperty("cutPosition", cut.get().position());
                out.writeArrayPropertyStart("cutVoids");
                for (long number : cut.get().voids()) {
                  out.writeNumber(number);
                }
                out.writeEndArray();
              }
            }));
  }
}
