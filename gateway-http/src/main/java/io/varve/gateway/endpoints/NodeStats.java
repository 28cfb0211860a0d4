package io.varve.gateway.endpoints;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;

/**
 * One node's statistics, derived from its metrics (docs/metrics.md).
 *
 * @param address the node's admin address
 * @param error why the scrape failed; empty on success
 * @param numbers values by {@code /v1/stats} field; unreported ones are omitted
 * @param words the node's id, role and version, if reported
 * @param appends appends answered as leader since start-up, by outcome
 * @param subscribers each subscriber's lag in positions
 */
record NodeStats(
    String address,
    String error,
    Map<String, Double> numbers,
    Map<String, String> words,
    Map<String, Double> appends,
    Map<String, Double> subscribers) {

  private static final String APPENDS = "varve_appends_total";
  private static final String APPEND_SECONDS = "varve_append_seconds";
  private static final double MICROS = 1e6;

  static NodeStats unreachable(String address, String error) {
    return new NodeStats(address, error, Map.of(), Map.of(), Map.of(), Map.of());
  }

  /**
   * Computes the statistics.
   *
   * @param earlier the previous scrape, if any
   * @param seconds the time since that scrape
   */
  static NodeStats of(
      String address, PrometheusSamples now, Optional<PrometheusSamples> earlier, double seconds) {
    Map<String, Double> numbers = new LinkedHashMap<>();
    put(numbers, "head", now.sum("varve_log_head_position"));
    put(numbers, "term", now.sum("varve_raft_term"));
    put(numbers, "ready", now.sum("varve_node_ready"));
    put(numbers, "applyLagEntries", now.sum("varve_raft_apply_lag_entries"));
    put(numbers, "queuedAppends", now.sum("varve_append_queue_appends"));
    put(numbers, "openStreams", now.sum("varve_streams_open"));
    put(numbers, "heapUsedBytes", heap(now));
    put(numbers, "residentBytes", now.sum("process_resident_memory_bytes"));
    put(numbers, "freeBytes", now.sum("varve_data_free_bytes"));
    put(numbers, "diskBytes", now.sum("varve_data_size_bytes"));
    put(numbers, "storeBytes", now.sum("varve_store_files_bytes"));
    put(numbers, "startedSeconds", now.sum("process_start_time_seconds"));
    put(numbers, "lastBackupSeconds", now.sum("varve_backup_last_success_time_seconds"));
    put(numbers, "certificateEndSeconds", now.sum("varve_certificate_expiry_time_seconds"));
    micros(numbers, "logSyncP99Micros", now.sum("varve_raft_log_sync_p99_seconds"));
    Map<String, Double> appends = now.by(APPENDS, "outcome");
    if (earlier.isPresent() && seconds > 0 && !restarted(now, earlier.get())) {
      PrometheusSamples before = earlier.get();
      rate(numbers, "appendsPerSecond", now, before, APPENDS, seconds);
      rate(numbers, "positionsPerSecond", now, before, "varve_log_head_position", seconds);
      rate(numbers, "readEventsPerSecond", now, before, "varve_read_events_total", seconds);
      micros(numbers, "appendP50Micros", now.quantile(0.5, APPEND_SECONDS, before));
      micros(numbers, "appendP99Micros", now.quantile(0.99, APPEND_SECONDS, before));
      micros(numbers, "applyP99Micros", now.quantile(0.99, "varve_apply_seconds", before));
    }
    Map<String, String> words = new LinkedHashMap<>();
    now.samples("varve_node_info").stream()
        .map(sample -> sample.labels().getOrDefault("node", ""))
        .filter(id -> !id.isEmpty())
        .findFirst()
        .ifPresent(id -> words.put("id", id));
    now.samples("varve_raft_role").stream()
        .filter(sample -> sample.value() == 1)
        .map(sample -> sample.labels().getOrDefault("role", ""))
        .findFirst()
        .ifPresent(role -> words.put("role", role));
    now.by("varve_build_info", "version")
        .keySet()
        .forEach(version -> words.put("version", version));
    return new NodeStats(
        address,
        "",
        numbers,
        words,
        appends,
        now.by("varve_subscriber_lag_positions", "subscriber"));
  }

  /** A restart resets the counters, which makes deltas meaningless. */
  private static boolean restarted(PrometheusSamples now, PrometheusSamples before) {
    return !now.sum("process_start_time_seconds").equals(before.sum("process_start_time_seconds"));
  }

  private static OptionalDouble heap(PrometheusSamples now) {
    Map<String, Double> used = now.by("jvm_memory_used_bytes", "area");
    return used.containsKey("heap")
        ? OptionalDouble.of(used.getOrDefault("heap", 0.0))
        : OptionalDouble.empty();
  }

  private static void rate(
      Map<String, Double> numbers,
      String field,
      PrometheusSamples now,
      PrometheusSamples before,
      String metric,
      double seconds) {
    OptionalDouble current = now.sum(metric);
    OptionalDouble earlier = before.sum(metric);
    if (current.isPresent() && earlier.isPresent()) {
      double change = Math.max(0, current.getAsDouble() - earlier.getAsDouble());
      numbers.put(field, change / seconds);
    }
  }

  private static void micros(Map<String, Double> numbers, String field, OptionalDouble seconds) {
    if (seconds.isPresent()) {
      put(numbers, field, OptionalDouble.of(seconds.getAsDouble() * MICROS));
    }
  }

  private static void put(Map<String, Double> numbers, String field, OptionalDouble value) {
    // JSON cannot represent NaN or infinity.
    if (value.isPresent() && Double.isFinite(value.getAsDouble())) {
      numbers.put(field, value.getAsDouble());
    }
  }
}
