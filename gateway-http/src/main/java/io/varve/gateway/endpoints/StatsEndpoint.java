package io.varve.gateway.endpoints;

import com.codahale.metrics.Counter;
import com.codahale.metrics.Snapshot;
import com.codahale.metrics.Timer;
import com.linecorp.armeria.common.HttpResponse;
import io.varve.client.ReadConsistency;
import io.varve.client.internal.json.Json;
import io.varve.gateway.cluster.Cluster;
import io.varve.gateway.http.Access;
import io.varve.gateway.http.Endpoint;
import io.varve.gateway.http.Exchange;
import io.varve.gateway.http.HttpResponses;
import io.varve.gateway.http.RequestMetrics;
import io.varve.gateway.http.RequestMetrics.RouteMetrics;
import io.varve.metrics.Metrics;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import tools.jackson.core.JsonGenerator;

/**
 * {@code GET /v1/stats}: statistics of the gateway and each node, sampled at most once a second.
 * Rates cover the time since the previous sample, so the first sample has none. Thread-safe.
 */
final class StatsEndpoint implements Endpoint, AutoCloseable {
  private static final double MICROS = 1e3;

  private final Cluster cluster;
  private final RequestMetrics requests;
  private final AppendMetrics appends;
  private final Metrics registry;
  private final LongPolls waiters;
  private final NodeScraper scraper;
  private final Instant started = Instant.now();
  private final CachedCall<String> taken;
  private final StatsHistory history;
  private Totals before = new Totals(0, 0, 0, 0, 0, 0);

  StatsEndpoint(
      Cluster cluster,
      RequestMetrics requests,
      AppendMetrics appends,
      Metrics registry,
      LongPolls waiters,
      NodeScraper scraper) {
    this.cluster = cluster;
    this.requests = requests;
    this.appends = appends;
    this.registry = registry;
    this.waiters = waiters;
    this.scraper = scraper;
    this.taken = new CachedCall<>(this::take);
    this.history = new StatsHistory(taken::get);
  }

  @Override
  public CompletableFuture<HttpResponse> answer(Exchange exchange) {
    Access.requireOperator(exchange.caller(), "viewing statistics");
    return cluster
        .call(exchange.expectedIdentity(), client -> taken.get())
        .thenCombine(cluster.identity(), (fields, identity) -> answer(identity, fields));
  }

  /** {@code GET /v1/stats/history}. */
  CompletableFuture<HttpResponse> history(Exchange exchange) {
    Access.requireOperator(exchange.caller(), "viewing statistics");
    return cluster
        .call(exchange.expectedIdentity(), client -> cluster.identity())
        .thenApply(identity -> answer(identity, history.json(identity)));
  }

  @Override
  public void close() {
    history.close();
    scraper.close();
  }

  private static HttpResponse answer(UUID identity, String fields) {
    return HttpResponses.json(identity, HttpResponses.withIdentity(identity, fields));
  }

  private CompletableFuture<String> take() {
    return cluster
        .call(client -> client.headAsync(ReadConsistency.local()))
        .thenCombine(scraper.scrape(), (head, nodes) -> write(head.position(), nodes));
  }

  private synchronized String write(long head, List<NodeStats> nodes) {
    Totals now =
        new Totals(
            System.nanoTime(),
            head,
            appends.runs(),
            appends.pushedEvents(),
            appends.appends() + appends.conflicts(),
            requests.total());
    Totals earlier = before;
    before = now;
    return Json.object(out -> {
      out.writeStringProperty("at", Json.time(Instant.now()));
      out.writeNumberProperty("head", head);
      out.writeObjectPropertyStart("gateway");
      gateway(out, now, earlier);
      out.writeEndObject();
      out.writeArrayPropertyStart("nodes");
      for (NodeStats node : nodes) {
        node(out, node);
      }
      out.writeEndArray();
    });
  }

  private void gateway(JsonGenerator out, Totals now, Totals earlier) {
    out.writeStringProperty("started", Json.time(started));
    out.writeNumberProperty("waiting", waiters.count());
    out.writeObjectPropertyStart("totals");
    out.writeNumberProperty("requests", now.requests());
    out.writeNumberProperty("pushes", now.runs());
    out.writeNumberProperty("pushesReplayed", appends.replayedRuns());
    out.writeNumberProperty("pushedEvents", now.events());
    out.writeNumberProperty("pushedVoids", appends.pushedVoids());
    out.writeNumberProperty("appends", appends.appends());
    out.writeNumberProperty("conflicts", appends.conflicts());
    out.writeEndObject();
    if (earlier.nanos() != 0) {
      double seconds = (now.nanos() - earlier.nanos()) / 1e9;
      out.writeObjectPropertyStart("perSecond");
      rate(out, "positions", now.head() - earlier.head(), seconds);
      rate(out, "requests", now.requests() - earlier.requests(), seconds);
      rate(out, "pushes", now.runs() - earlier.runs(), seconds);
      rate(out, "pushedEvents", now.events() - earlier.events(), seconds);
      rate(out, "appends", now.appends() - earlier.appends(), seconds);
      out.writeEndObject();
    }
    streams(out);
    out.writeArrayPropertyStart("routes");
    for (Map.Entry<String, RouteMetrics> route : requests.routes().entrySet()) {
      Timer timer = route.getValue().timer();
      Snapshot took = timer.getSnapshot();
      out.writeStartObject();
      out.writeStringProperty("route", route.getKey());
      out.writeNumberProperty("count", timer.getCount());
      out.writeNumberProperty("perSecond", timer.getOneMinuteRate());
      out.writeNumberProperty("p50Micros", took.getMedian() / MICROS);
      out.writeNumberProperty("p99Micros", took.get99thPercentile() / MICROS);
      out.writeNumberProperty("maxMicros", took.getMax() / MICROS);
      out.writeObjectPropertyStart("statuses");
      for (Map.Entry<Integer, Counter> status : route.getValue().statuses().entrySet()) {
        out.writeNumberProperty(status.getKey().toString(), status.getValue().getCount());
      }
      out.writeEndObject();
      out.writeEndObject();
    }
    out.writeEndArray();
  }

  private void streams(JsonGenerator out) {
    Optional<StreamStats> streams = StreamStats.of(registry);
    if (streams.isEmpty()) {
      return;
    }
    out.writeObjectPropertyStart("streams");
    out.writeNumberProperty("open", streams.get().open());
    out.writeNumberProperty("upstreams", streams.get().upstreams());
    out.writeNumberProperty("events", streams.get().events());
    Snapshot delivery = streams.get().delivery();
    if (delivery.size() > 0) {
      out.writeNumberProperty("deliveryP50Micros", delivery.getMedian() / MICROS);
      out.writeNumberProperty("deliveryP99Micros", delivery.get99thPercentile() / MICROS);
    }
    out.writeEndObject();
  }

  private static void node(JsonGenerator out, NodeStats node) {
    out.writeStartObject();
    out.writeStringProperty("address", node.address());
    out.writeBooleanProperty("reachable", node.error().isEmpty());
    if (!node.error().isEmpty()) {
      out.writeStringProperty("error", node.error());
    } else {
      for (Map.Entry<String, String> word : node.words().entrySet()) {
        out.writeStringProperty(word.getKey(), word.getValue());
      }
      for (Map.Entry<String, Double> number : node.numbers().entrySet()) {
        number(out, number.getKey(), number.getValue());
      }
      numbers(out, "appends", node.appends());
      numbers(out, "subscribers", node.subscribers());
    }
    out.writeEndObject();
  }

  private static void numbers(JsonGenerator out, String field, Map<String, Double> numbers) {
    out.writeObjectPropertyStart(field);
    for (Map.Entry<String, Double> one : numbers.entrySet()) {
      number(out, one.getKey(), one.getValue());
    }
    out.writeEndObject();
  }

  private static void rate(JsonGenerator out, String field, long change, double seconds) {
    out.writeNumberProperty(field, Math.max(0, change) / seconds);
  }

  /** No exponent, and counts without a fraction, so that a position does not read as 1.0E7. */
  private static void number(JsonGenerator out, String field, double value) {
    if (value == Math.rint(value) && Math.abs(value) < 1L << 53) {
      out.writeNumberProperty(field, (long) value);
    } else if (Double.isFinite(value)) {
      out.writeName(field);
      out.writeNumber(BigDecimal.valueOf(value).toPlainString());
    } else {
      out.writeNumberProperty(field, value);
    }
  }

  private record Totals(
      long nanos, long head, long runs, long events, long appends, long requests) {}
}
