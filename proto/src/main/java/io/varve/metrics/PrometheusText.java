package io.varve.metrics;

import java.util.NavigableMap;
import java.util.function.DoubleFunction;

/** Writes the Prometheus text exposition format 0.0.4. Not thread-safe. */
public final class PrometheusText {
  private final StringBuilder out = new StringBuilder(32 << 10);

  /**
   * Begins a family; its samples follow.
   *
   * @param help empty = none
   */
  public void family(String name, String type, String help) {
    if (!help.isEmpty()) {
      out.append("# HELP ").append(name).append(' ').append(escaped(help)).append('\n');
    }
    out.append("# TYPE ").append(name).append(' ').append(type).append('\n');
  }

  /**
   * One sample.
   *
   * @param labels as {@link #labels} writes them
   */
  public void sample(String name, String labels, Number value) {
    out.append(name).append(labels).append(' ').append(number(value)).append('\n');
  }

  /**
   * Writes the samples of a histogram.
   *
   * @param upTo the cumulative count for each upper bound; the last bound is infinite
   * @param spelling formats the finite bounds. Its output identifies the series, so it must not
   *     change
   */
  public void histogram(
      String name,
      String labels,
      NavigableMap<Double, Long> upTo,
      double sum,
      DoubleFunction<String> spelling) {
    upTo.forEach(
        (bound, count) ->
            sample(
                name + "_bucket",
                with(labels, "le", bound.isInfinite() ? "+Inf" : spelling.apply(bound)),
                count));
    sample(name + "_sum", labels, sum);
    sample(name + "_count", labels, upTo.lastEntry().getValue());
  }

  /**
   * Formats alternating keys and values as {@code {method="Append",code="OK"}}; empty if there are
   * none.
   */
  public static String labels(String... keysAndValues) {
    if (keysAndValues.length % 2 != 0) {
      throw new IllegalArgumentException("a label without a value");
    }
    String labels = "";
    for (int i = 0; i < keysAndValues.length; i += 2) {
      labels = with(labels, keysAndValues[i], keysAndValues[i + 1]);
    }
    return labels;
  }

  /** Adds a label to formatted labels. */
  public static String with(String labels, String key, String value) {
    String before = labels.isEmpty() ? "{" : labels.substring(0, labels.length() - 1) + ",";
    return before + key + "=\"" + escaped(value).replace("\"", "\\\"") + "\"}";
  }

  private static String escaped(String text) {
    return text.replace("\\", "\\\\").replace("\n", "\\n");
  }

  /** Formats a sample value. */
  public static String number(Number value) {
    if (value instanceof Long || value instanceof Integer) {
      return value.toString();
    }
    double number = value.doubleValue();
    if (Double.isInfinite(number)) {
      return number > 0 ? "+Inf" : "-Inf";
    }
    return number == Math.rint(number) && Math.abs(number) < 1e15
        ? Long.toString((long) number)
        : Double.toString(number);
  }

  @Override
  public String toString() {
    return out.toString();
  }
}
