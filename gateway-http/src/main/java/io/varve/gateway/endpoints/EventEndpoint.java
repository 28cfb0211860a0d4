package io.varve.gateway.endpoints;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.ResponseHeadersBuilder;
import io.varve.client.Event;
import io.varve.client.EventsGoneException;
import io.varve.client.ReadConsistency;
import io.varve.client.ReadOptions;
import io.varve.client.VarveClient;
import io.varve.client.internal.json.EventJson;
import io.varve.gateway.cluster.ServedLogs;
import io.varve.gateway.http.Access;
import io.varve.gateway.http.Caller;
import io.varve.gateway.http.EntityTags;
import io.varve.gateway.http.Exchange;
import io.varve.gateway.http.HttpResponses;
import io.varve.gateway.http.Problem;
import io.varve.gateway.http.ProblemCode;
import io.varve.gateway.http.ProblemException;
import io.varve.gateway.http.Problems;
import io.varve.gateway.http.Query;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * {@code GET /v1/events/{position}} and {@code …/data}: one event, or its raw payload. Payloads are
 * untrusted, so browsers must not execute them or sniff their type.
 */
final class EventEndpoint {

  /**
   * Not {@code immutable}, because payloads can be erased and permissions can change. Caches
   * revalidate every time, which the ETag makes cheap.
   */
  private static final String CACHE = "private, no-cache";

  private static final String SANDBOX = "sandbox; default-src 'none'";

  CompletableFuture<HttpResponse> event(Exchange exchange) {
    return find(exchange)
        .thenApply(found -> {
          byte[] body =
              HttpResponses.withIdentity(found.identity(), EventJson.write(found.event()))
                  .getBytes(StandardCharsets.UTF_8);
          return answer(exchange, found, MediaType.JSON, body, headers -> {});
        });
  }

  CompletableFuture<HttpResponse> data(Exchange exchange) {
    return find(exchange)
        .thenApply(found -> {
          byte[] body = found.event().data().toByteArray();
          return answer(
              exchange,
              found,
              HttpResponses.payloadType(found.event().contentType()),
              body,
              headers ->
                  headers
                      .set("content-security-policy", SANDBOX)
                      .set(HttpHeaderNames.CONTENT_DISPOSITION, "attachment"));
        });
  }

  private static HttpResponse answer(
      Exchange exchange,
      Found found,
      MediaType type,
      byte[] body,
      Consumer<ResponseHeadersBuilder> further) {
    // From the content, because an erasure changes the event at a position.
    String tag = EntityTags.strong(body);
    Consumer<ResponseHeadersBuilder> all =
        headers -> {
          headers
              .set(HttpHeaderNames.ETAG, tag)
              .set(HttpHeaderNames.CACHE_CONTROL, CACHE)
              .set(HttpResponses.LOG_IDENTITY, found.identity().toString());
          further.accept(headers);
        };
    return EntityTags.matches(exchange, tag)
        ? HttpResponses.notModified(tag, all)
        : HttpResponses.bytes(type, HttpData.wrap(body), all);
  }

  private CompletableFuture<Found> find(Exchange exchange) {
    long position =
        Query.number("position", exchange.context().pathParam("position"), 1, Long.MAX_VALUE);
    return ServedLogs.of(exchange)
        .call(
            exchange.expectedIdentity(),
            client ->
                read(client, position, ReadConsistency.local())
                    .thenCompose(found ->
                        found.isPresent()
                            ? CompletableFuture.completedFuture(found)
                            // The node may be lagging, so confirm before returning 404.
                            : read(client, position, ReadConsistency.linearizable()))
                    .thenApply(found ->
                        new Found(
                            found.orElseThrow(() -> missing(position)),
                            client.logIdentity().orElseThrow())))
        .thenApply(found -> {
          exchange.authorizeRead(caller -> requireRead(caller, found.event()));
          return found;
        });
  }

  private static void requireRead(Caller caller, Event event) {
    if (!caller.grants().mayRead(event.source())) {
      throw Access.denied("this client has no grant to read the source of that event", "position");
    }
  }

  private static CompletableFuture<Optional<Event>> read(
      VarveClient client, long position, ReadConsistency consistency) {
    return client
        .readAsync(
            ReadOptions.builder().fromPosition(position).limit(1).consistency(consistency).build())
        .exceptionallyCompose(failure ->
            CompletableFuture.failedFuture(
                Problems.unwrap(failure) instanceof EventsGoneException
                    ? expired(position)
                    : failure))
        .thenApply(List::stream)
        .thenApply(events -> events.filter(event -> event.position() == position).findFirst());
  }

  private static ProblemException missing(long position) {
    return new ProblemException(
        Problem.of(ProblemCode.NOT_FOUND, "there is no event at position " + position, "position"));
  }

  private static ProblemException expired(long position) {
    return new ProblemException(
        Problem.of(
            ProblemCode.EVENTS_MISSING, "the event at position " + position + " has expired"));
  }

  private record Found(Event event, UUID identity) {}
}
