package io.varve.gateway.endpoints;

import com.linecorp.armeria.common.HttpResponse;
import io.varve.client.PendingTimer;
import io.varve.client.internal.api.InternalClient;
import io.varve.client.internal.api.ListTimersOptions;
import io.varve.client.internal.api.TimersPage;
import io.varve.client.internal.json.TimerJson;
import io.varve.gateway.cluster.ServedLogs;
import io.varve.gateway.http.Access;
import io.varve.gateway.http.Endpoint;
import io.varve.gateway.http.Exchange;
import io.varve.gateway.http.HttpResponses;
import io.varve.gateway.http.ProblemException;
import io.varve.gateway.http.Query;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/** {@code GET /v1/timers}: lists pending timers, soonest first. */
final class TimersEndpoint implements Endpoint {
  private static final int DEFAULT_LIMIT = 256;

  @Override
  public CompletableFuture<HttpResponse> answer(Exchange exchange) {
    Query query = exchange.query();
    Optional<String> source = query.name("source");
    source.ifPresentOrElse(
        name -> exchange.authorizeRead(caller -> Access.requireRead(caller, name, "source")),
        () -> Access.requireReadEverything(exchange.caller(), "listing the timers of all sources"));
    String[] after = query.text("after").orElse("0@" + Instant.EPOCH).split("@", -1);
    if (after.length != 2) {
      throw ProblemException.invalid("after", "'after' must be the previous page's 'next'");
    }
    ListTimersOptions options =
        new ListTimersOptions(
            source.orElse(""),
            TimerElement.time("after", after[1]),
            Query.number("after", after[0], 0, Long.MAX_VALUE),
            (int) query.number("limit", 1, ListTimersOptions.MAX_PAGE_SIZE).orElse(DEFAULT_LIMIT));
    return ServedLogs.of(exchange)
        .call(
            exchange.expectedIdentity(),
            client ->
                InternalClient.of(client)
                    .listTimersPageAsync(options)
                    .thenApply(page -> answer(client.logIdentity().orElseThrow(), page)));
  }

  private static HttpResponse answer(UUID identity, TimersPage page) {
    return HttpResponses.json(
        identity,
        HttpResponses.object(
            identity,
            out -> {
              out.writeNumberProperty("head", page.head());
              out.writeArrayPropertyStart("timers");
              for (PendingTimer timer : page.timers()) {
                out.writeStartObject();
                TimerJson.writeFields(out, timer);
                out.writeEndObject();
              }
              out.writeEndArray();
              out.writeBooleanProperty("more", page.next().isPresent());
              out.writeStringProperty(
                  "next",
                  page.next().map(next -> next.afterPosition() + "@" + next.afterDue()).orElse(""));
            }));
  }
}
