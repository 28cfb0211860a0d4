package io.varve.gateway.endpoints;

import com.linecorp.armeria.common.HttpResponse;
import io.varve.client.ListSourcesOptions;
import io.varve.client.SourceState;
import io.varve.client.SourcesPage;
import io.varve.gateway.cluster.ServedLogs;
import io.varve.gateway.http.Access;
import io.varve.gateway.http.Endpoint;
import io.varve.gateway.http.Exchange;
import io.varve.gateway.http.HttpResponses;
import io.varve.gateway.http.Query;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/** {@code GET /v1/sources}: lists sources and their states in name order. */
final class SourcesEndpoint implements Endpoint {
  private static final int DEFAULT_LIMIT = 256;

  @Override
  public CompletableFuture<HttpResponse> answer(Exchange exchange) {
    Query query = exchange.query();
    String prefix = query.text("prefix").orElse("");
    exchange.authorizeRead(caller -> Access.requireReadPrefix(caller, prefix, "prefix"));
    ListSourcesOptions options =
        ListSourcesOptions.builder()
            .prefix(prefix)
            .expiredFrom(query.position("expiredFrom").orElse(0))
            .afterSource(query.text("after").orElse(""))
            .pageSize(
                (int)
                    query
                        .number("limit", 1, ListSourcesOptions.MAX_PAGE_SIZE)
                        .orElse(DEFAULT_LIMIT))
            .consistency(query.consistency(false))
            .build();
    return ServedLogs.of(exchange)
        .call(
            exchange.expectedIdentity(),
            client ->
                client
                    .listSourcesPageAsync(options)
                    .thenApply(page -> answer(exchange, client.logIdentity().orElseThrow(), page)));
  }

  private static HttpResponse answer(Exchange exchange, UUID identity, SourcesPage page) {
    // A grant such as "_" matches the names of system sources but gives no access to them.
    List<SourceState> shown =
        page.sources().stream()
            .filter(state -> exchange.caller().grants().mayRead(state.source()))
            .toList();
    return HttpResponses.json(
        identity,
        HttpResponses.object(
            identity,
            out -> {
              out.writeNumberProperty("head", page.head());
              out.writeArrayPropertyStart("sources");
              for (SourceState state : shown) {
                out.writeStartObject();
                out.writeStringProperty("source", state.source());
                out.writeNumberProperty("version", state.version());
                out.writeNumberProperty("lastPosition", state.lastPosition());
                SourceEndpoint.writeExpired(out, state);
                out.writeEndObject();
              }
              out.writeEndArray();
              out.writeBooleanProperty("more", page.next().isPresent());
              out.writeStringProperty(
                  "next", page.next().map(ListSourcesOptions::afterSource).orElse(""));
            }));
  }
}
