package io.varve.gateway.endpoints;

import com.linecorp.armeria.common.HttpResponse;
import io.varve.client.Delivery;
import io.varve.client.Groups;
import io.varve.client.internal.api.Answer;
import io.varve.client.internal.api.InternalGroups;
import io.varve.client.internal.json.GroupJson;
import io.varve.client.internal.json.Json;
import io.varve.gateway.http.Access;
import io.varve.gateway.http.ByteBudget;
import io.varve.gateway.http.Exchange;
import io.varve.gateway.http.HttpResponses;
import io.varve.gateway.http.Problem;
import io.varve.gateway.http.ProblemCode;
import io.varve.gateway.http.ProblemException;
import io.varve.gateway.http.Query;
import io.varve.gateway.http.Workers;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import java.util.function.Supplier;

/** {@code /v1/groups/{name}/fetch} and {@code …/answers}: group consumption over HTTP. */
final class DeliveriesEndpoint {
  static final String[] FETCH_PARAMETERS = {
    GroupsEndpoint.PREFIX, "consumer", "limit", "batch", "wait"
  };

  private final int maxWaiting;
  private final Semaphore waiting;
  private final Workers working;
  private final ByteBudget pages;
  private final Set<Runnable> releases = ConcurrentHashMap.newKeySet();
  private volatile boolean released;

  DeliveriesEndpoint(int maxWaiting, Workers working, ByteBudget pages) {
    this.maxWaiting = maxWaiting;
    this.waiting = new Semaphore(maxWaiting);
    this.working = working;
    this.pages = pages;
  }

  CompletableFuture<HttpResponse> fetch(Exchange exchange) {
    Access.requireService(exchange.caller(), "consuming");
    Query query = exchange.query();
    String consumer = query.name("consumer").or(exchange.caller()::clientId).orElse("http");
    int limit = (int) query.number("limit", 1, 4_096).orElse(1);
    int batch = (int) query.number("batch", 1, 1_000).orElse(1);
    Duration asked =
        Duration.ofSeconds(query.number("wait", 0, PullQuery.MAX_WAIT_SECONDS).orElse(0));
    Duration wait =
        exchange
            .caller()
            .expires()
            .map(end -> Duration.between(Instant.now(), end))
            .filter(left -> left.compareTo(asked) < 0)
            .orElse(asked);
    if (!waiting.tryAcquire()) {
      throw new ProblemException(
          Problem.of(
                  ProblemCode.OVERLOADED,
                  "too many waiting fetch requests (limit " + maxWaiting + ")")
              .retryAfter(Duration.ofSeconds(1)));
    }
    var _ = exchange.context().log().whenComplete().thenRun(waiting::release);
    return call(
        exchange,
        groups -> {
          CompletableFuture<List<Delivery>> fetched =
              untilReleased(() ->
                  InternalGroups.of(groups)
                      .fetchAsync(GroupsEndpoint.name(exchange), consumer, limit, batch, wait));
          var unusedCancel =
              exchange.context().whenRequestCancelling().thenRun(() -> fetched.cancel(false));
          return fetched.thenApply(DeliveriesEndpoint::written);
        });
  }

  /** Completes all pending and future fetches without deliveries. */
  void release() {
    released = true;
    // The client hands back deliveries that arrive for a completed fetch.
    releases.forEach(Runnable::run);
  }

  private CompletableFuture<List<Delivery>> untilReleased(
      Supplier<CompletableFuture<List<Delivery>>> start) {
    if (released) {
      return CompletableFuture.completedFuture(List.of());
    }
    CompletableFuture<List<Delivery>> fetch = start.get();
    Runnable release = () -> fetch.complete(List.of());
    releases.add(release);
    var _ = fetch.whenComplete((deliveries, failure) -> releases.remove(release));
    if (released) {
      release.run();
    }
    return fetch;
  }

  private static Json.Writing written(List<Delivery> deliveries) {
    return out -> {
      out.writeArrayPropertyStart("deliveries");
      for (Delivery delivery : deliveries) {
        out.writeStartObject();
        GroupJson.writeFields(out, delivery);
        out.writeEndObject();
      }
      out.writeEndArray();
    };
  }

  CompletableFuture<HttpResponse> answer(Exchange exchange) {
    Access.requireService(exchange.caller(), "consuming");
    return exchange
        .json()
        .thenCompose(json -> working.run(() -> AnswersBody.read(json)))
        .thenCompose(answers ->
            call(
                exchange,
                groups ->
                    InternalGroups.of(groups)
                        .answerAsync(GroupsEndpoint.name(exchange), answers)
                        .thenApply(DeliveriesEndpoint::written)));
  }

  private static Json.Writing written(Answer.Receipt receipt) {
    return out -> {
      for (Map.Entry<String, List<Long>> numbers :
          List.of(Map.entry("confirmed", receipt.confirmed()), Map.entry("late", receipt.late()))) {
        out.writeName(numbers.getKey());
        out.writeArray(
            numbers.getValue().stream().mapToLong(Long::longValue).toArray(),
            0,
            numbers.getValue().size());
      }
    };
  }

  private CompletableFuture<HttpResponse> call(
      Exchange exchange, Function<Groups, CompletableFuture<Json.Writing>> call) {
    return GroupsEndpoint.call(
        exchange,
        (groups, identity) ->
            call.apply(groups)
                .thenCompose(fields -> working.run(() -> HttpResponses.object(identity, fields)))
                .thenApply(body -> {
                  var _ =
                      exchange.context().log().whenComplete().thenRun(pages.take(body.length()));
                  return body;
                }));
  }
}
