package io.varve.cli.bench;

import io.varve.cli.bench.load.LoadResult;
import io.varve.cli.bench.load.Measurement;
import io.varve.cli.bench.load.WarmUp;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import tools.jackson.core.JsonGenerator;

/** Formats benchmark results as text and JSON. */
final class LoadReport {

  private LoadReport() {}

  /** Writes the common fields, then any for deliveries and automatic warm-up. */
  static void write(JsonGenerator out, String scenario, int inFlight, int size, LoadResult result) {
    Measurement measured = result.operations();
    out.writeStringProperty("scenario", scenario);
    out.writeNumberProperty("in_flight", inFlight);
    out.writeNumberProperty("size", size);
    out.writeNumberProperty("ops_per_s", Math.round(measured.operationsPerSecond()));
    out.writeNumberProperty("events_per_s", Math.round(measured.eventsPerSecond()));
    out.writeNumberProperty("p50_us", measured.p50Micros());
    out.writeNumberProperty("p99_us", measured.p99Micros());
    out.writeNumberProperty("p999_us", measured.p999Micros());
    out.writeNumberProperty("max_us", measured.maxMicros());
    out.writeNumberProperty("errors", result.errors());
    out.writeNumberProperty("conflicts", measured.conflicts());
    if (result.deliveries().isPresent()) {
      out.writeNumberProperty("delivery_p50_us", result.deliveries().get().p50Micros());
      out.writeNumberProperty("delivery_p99_us", result.deliveries().get().p99Micros());
    }
    if (!result.warmUp().isEmpty()) {
      long[] rates = rates(result.warmUp());
      out.writeNumberProperty("warmup_s", rates.length);
      out.writeBooleanProperty("steady", WarmUp.isSteady(result.warmUp()));
      out.writeName("warmup_events_per_s");
      out.writeArray(rates, 0, rates.length);
    }
  }

  private static long[] rates(List<Measurement> seconds) {
    return seconds.stream().mapToLong(second -> Math.round(second.eventsPerSecond())).toArray();
  }

  private static String warmUp(List<Measurement> seconds) {
    return seconds.isEmpty()
        ? ""
        : String.format(
            Locale.ROOT,
            "%s after %d s of warm-up, events/s: %s%n",
            WarmUp.isSteady(seconds) ? "steady" : "NOT steady",
            seconds.size(),
            Arrays.toString(rates(seconds)));
  }

  /** Returns a line of delivery statistics; empty if none were measured. */
  static String deliveries(LoadResult result, String whom) {
    return result
        .deliveries()
        .map(delivered ->
            String.format(
                Locale.ROOT,
                "%n%,d deliveries/s to %s, ms: p50 %.2f  p99 %.2f",
                Math.round(delivered.operationsPerSecond()),
                whom,
                delivered.p50Micros() / 1e3,
                delivered.p99Micros() / 1e3))
        .orElse("");
  }

  /**
   * Returns the text report.
   *
   * @param first the line that summarizes the scenario
   */
  static String text(String first, LoadResult result) {
    Measurement measured = result.operations();
    return String.format(
        Locale.ROOT,
        "%s%nlatency ms: p50 %.2f  p99 %.2f  p99.9 %.2f  max %.2f%nerrors %d, conflicts %d",
        warmUp(result.warmUp()) + first,
        measured.p50Micros() / 1e3,
        measured.p99Micros() / 1e3,
        measured.p999Micros() / 1e3,
        measured.maxMicros() / 1e3,
        result.errors(),
        measured.conflicts());
  }
}
