package io.varve.node.monitoring;

import io.varve.metrics.MetricType;
import io.varve.metrics.Metrics;
import io.varve.metrics.Samples;
import io.varve.statemachine.CatalogEntry;
import io.varve.statemachine.LogCatalog;
import io.varve.statemachine.LogGoneException;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * Metrics for the number of logs and for the largest ones. To bound its cost, each scrape examines
 * only the next page of logs and reports only a few.
 */
public final class LogMetrics {
  static final int SHOWN = 20;
  private static final int LOOKED_AT = 1_000;

  private record Sized(CatalogEntry log, long bytes) {}

  private final LogCatalog logs;

  // Guarded by this.
  private List<Sized> largest = List.of();
  private String after = "";

  private LogMetrics(LogCatalog logs) {
    this.logs = logs;
  }

  public static void register(Metrics metrics, LogCatalog logs) {
    LogMetrics of = new LogMetrics(logs);
    metrics.gauge("varve_logs", "Number of non-default logs.", logs::count);
    // Metric families are read in name order, so sizes() selects the logs before heads() runs.
    metrics.samples(
        "varve_largest_logs_bytes",
        MetricType.GAUGE,
        "Approximate size of each of the largest non-default logs.",
        of::sizes);
    metrics.samples(
        "varve_largest_logs_head_position",
        MetricType.GAUGE,
        "Head of each of the largest non-default logs.",
        of::heads);
  }

  private synchronized Samples sizes() {
    List<CatalogEntry> next = logs.list("", after, LOOKED_AT);
    after = next.size() < LOOKED_AT ? "" : next.get(LOOKED_AT - 1).name();
    largest =
        Stream.concat(
                largest.stream().flatMap(one -> logs.find(one.log().name()).stream()),
                next.stream())
            .filter(log -> log.isReadable() && !log.isDefault())
            .distinct()
            .map(log -> new Sized(log, logs.bytes(log)))
            .sorted(Comparator.comparingLong(Sized::bytes).reversed())
            .limit(SHOWN)
            .toList();
    Samples samples = new Samples();
    largest.forEach(one -> samples.add(one.bytes(), "log", one.log().name()));
    return samples;
  }

  private synchronized Samples heads() {
    Samples samples = new Samples();
    for (Sized one : largest) {
      try {
        samples.add(logs.reader(one.log()).head(), "log", one.log().name());
      } catch (LogGoneException e) {
        // The log was dropped after its size was read.
      }
    }
    return samples;
  }
}
