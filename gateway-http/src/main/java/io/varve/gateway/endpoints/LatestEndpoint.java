package io.varve.gateway.endpoints;

import com.linecorp.armeria.common.HttpResponse;
import io.varve.client.Event;
import io.varve.client.LatestOptions;
import io.varve.client.LatestPage;
import io.varve.client.internal.json.EventJson;
import io.varve.gateway.cluster.ServedLogs;
import io.varve.gateway.http.Access;
import io.varve.gateway.http.Endpoint;
import io.varve.gateway.http.Exchange;
import io.varve.gateway.http.HttpResponses;
import io.varve.gateway.http.ProblemException;
import io.varve.gateway.http.Query;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * {@code GET /v1/latest}: the newest event per key of a source, or of all sources under a prefix.
 * The node limits a page to 1 MiB plus one event.
 */
final class LatestEndpoint implements Endpoint {
  /** An event's approximate size in JSON, without its payload and metadata. */
  private static final int EVENT_BYTES = 256;

  private final PageResponses responses;

  LatestEndpoint(PageResponses responses) {
    this.responses = responses;
  }

  @Override
  public CompletableFuture<HttpResponse> answer(Exchange exchange) {
    Query query = exchange.query();
    LatestOptions options =
        sources(query, exchange)
            .keyPrefix(query.text("prefix").orElse(""))
            .afterKey(query.text("afterKey").orElse(""))
            .asOf(query.position("asOf").orElse(0))
            .pageSize(
                (int)
                    query
                        .number("limit", 1, LatestOptions.MAX_PAGE_SIZE)
                        .orElse(LatestOptions.MAX_PAGE_SIZE))
            .consistency(query.consistency(false))
            .build();
    return ServedLogs.of(exchange)
        .call(
            exchange.expectedIdentity(),
            client ->
                client
                    .readLatestPageAsync(options)
                    .thenCompose(page ->
                        answer(exchange, client.logIdentity().orElseThrow(), options, page)));
  }

  private static LatestOptions.Builder sources(Query query, Exchange exchange) {
    Optional<String> prefix = query.name("under");
    if (prefix.isEmpty()) {
      String source = query.required("source");
      if (query.has("afterSource")) {
        throw ProblemException.invalid("afterSource", "'afterSource' requires 'under'");
      }
      exchange.authorizeRead(caller -> Access.requireRead(caller, source, "source"));
      return LatestOptions.builder(source);
    }
    if (query.has("source")) {
      throw ProblemException.invalid("under", "'source' and 'under' are mutually exclusive");
    }
    exchange.authorizeRead(caller -> Access.requireReadPrefix(caller, prefix.get(), "under"));
    return LatestOptions.under(prefix.get()).afterSource(query.text("afterSource").orElse(""));
  }

  private CompletableFuture<HttpResponse> answer(
      Exchange exchange, UUID identity, LatestOptions asked, LatestPage page) {
    long bytes =
        page.events().stream()
            .mapToLong(event -> (long) EVENT_BYTES + event.data().size() + event.metadata().size())
            .sum();
    return responses.of(exchange, identity, bytes, () -> json(identity, asked, page));
  }

  private static byte[] json(UUID identity, LatestOptions asked, LatestPage page) {
    List<Event> events = page.events();
    String lastKey =
        page.next()
            .map(LatestOptions::afterKey)
            .orElse(events.isEmpty() ? "" : events.get(events.size() - 1).key());
    String body =
        HttpResponses.object(
            identity,
            out -> {
              if (asked.sourcePrefix().isEmpty()) {
                out.writeStringProperty("source", asked.source());
              } else {
                out.writeStringProperty(
                    "lastSource", page.next().map(LatestOptions::afterSource).orElse(""));
              }
              out.writeNumberProperty("asOf", page.asOf());
              out.writeArrayPropertyStart("events");
              for (Event event : events) {
                out.writeRawValue(EventJson.write(event));
              }
              out.writeEndArray();
              out.writeBooleanProperty("more", page.next().isPresent());
              out.writeStringProperty("lastKey", lastKey);
            });
    return body.getBytes(StandardCharsets.UTF_8);
  }
}
