package io.varve.gateway.endpoints;

import com.linecorp.armeria.common.HttpResponse;
import io.varve.client.ReadConsistency;
import io.varve.client.VarveClient;
import io.varve.gateway.cluster.ServedLogs;
import io.varve.gateway.http.Access;
import io.varve.gateway.http.Caller;
import io.varve.gateway.http.Endpoint;
import io.varve.gateway.http.Exchange;
import io.varve.gateway.http.Problem;
import io.varve.gateway.http.ProblemCode;
import io.varve.gateway.http.ProblemException;
import io.varve.gateway.http.Problems;
import io.varve.gateway.http.Since;
import io.varve.gateway.http.Workers;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * {@code GET /v1/events}: pages by position through the log, a source or a filter's matches. With
 * {@code wait}, long-polls until an event is available.
 */
final class PullEndpoint implements Endpoint {
  private final Workers reading;
  private final LongPolls waiters;
  private final PageResponses responses;

  PullEndpoint(Workers reading, LongPolls waiters, PageResponses responses) {
    this.reading = reading;
    this.waiters = waiters;
    this.responses = responses;
  }

  @Override
  public CompletableFuture<HttpResponse> answer(Exchange exchange) {
    PullQuery query = PullQuery.of(exchange.query());
    Optional<Since> since = Since.of(exchange.query());
    exchange.authorizeRead(caller -> authorize(caller, query));
    return ServedLogs.of(exchange)
        .call(
            exchange.expectedIdentity(),
            client ->
                since.isEmpty()
                    ? page(exchange, client, query)
                    : since
                        .get()
                        .position(client)
                        .thenCompose(after -> page(exchange, client, query.startingAfter(after))))
        .exceptionally(failure -> {
          throw Problems.exposePrecondition(failure);
        })
        .thenCompose(page ->
            responses.of(exchange, page.identity(), page.body().length(), page.body()::array));
  }

  private static void authorize(Caller caller, PullQuery query) {
    if (query.source().isPresent()) {
      Access.requireRead(caller, query.source().get(), "source");
    } else if (query.filter().isPresent()) {
      Access.requireRead(caller, query.filter().get(), "filter");
    } else {
      Access.requireReadEverything(caller, "reading the whole log");
    }
  }

  private CompletableFuture<Page> page(Exchange exchange, VarveClient client, PullQuery query) {
    return withinTheLog(client, query)
        .thenCompose(ok -> reading.run(() -> Page.read(client, query)))
        .thenCompose(page ->
            page.empty() && !query.pollTimeout().isZero()
                ? awaited(exchange, client, query, page)
                : CompletableFuture.completedFuture(page));
  }

  /** Rejects a position above the head, which must come from another history. */
  private static CompletableFuture<Void> withinTheLog(VarveClient client, PullQuery query) {
    CompletableFuture<Void> within = CompletableFuture.completedFuture(null);
    if (query.after() > client.knownHead().orElse(0)) {
      within =
          client
              .headAsync(ReadConsistency.linearizable())
              .thenAccept(head -> {
                if (query.after() > head.position()) {
                  throw aboveTheEnd("after", query.after(), "the head", head.position());
                }
              });
    }
    if (query.afterVersion().orElse(0) == 0) {
      return within;
    }
    return within
        .thenCompose(
            ok -> client.sourceAsync(query.source().orElseThrow(), ReadConsistency.linearizable()))
        .thenAccept(state -> {
          if (query.afterVersion().orElse(0) > state.version()) {
            throw aboveTheEnd(
                "afterVersion",
                query.afterVersion().orElse(0),
                "the source's version",
                state.version());
          }
        });
  }

  private static ProblemException aboveTheEnd(String field, long value, String what, long end) {
    return new ProblemException(
        Problem.of(
            ProblemCode.OUT_OF_RANGE,
            "'"
                + field
                + "' is "
                + value
                + ", but "
                + what
                + " is "
                + end
                + ": the value comes from a different log history",
            field));
  }

  private CompletableFuture<Page> awaited(
      Exchange exchange, VarveClient client, PullQuery query, Page empty) {
    Duration wait = query.pollTimeout();
    if (exchange.caller().expires().isPresent()) {
      Duration left = Duration.between(Instant.now(), exchange.caller().expires().get());
      wait = left.isNegative() ? Duration.ZERO : left.compareTo(wait) < 0 ? left : wait;
    }
    CompletableFuture<LongPolls.Outcome> outcome =
        waiters.await(
            client,
            query.follow(empty.next()),
            wait,
            exchange.context().eventLoop().withoutContext());
    var _ = exchange.context().whenRequestCancelling().thenRun(() -> outcome.cancel(false));
    return outcome.thenCompose(waited ->
        waited.matched()
            ? reauthenticateAndRead(
                exchange, client, query.continuedAfter(empty.next(), waited.position()))
            : CompletableFuture.completedFuture(empty.lookedAt(waited.position())));
  }

  /** The caller may have been revoked, or have lost grants, during the wait. */
  private CompletableFuture<Page> reauthenticateAndRead(
      Exchange exchange, VarveClient client, PullQuery query) {
    return exchange
        .reauthenticate()
        .thenAccept(caller -> Access.requireLog(caller, ServedLogs.of(exchange).name()))
        .thenCompose(allowed -> reading.run(() -> Page.read(client, query)));
  }
}
