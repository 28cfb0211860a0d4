package io.varve.node.metrics;

import io.varve.metrics.PrometheusText;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Values of a family whose labels are only known when it is read, such as one per peer. Not
 * thread-safe.
 */
public final class Samples {

  private final Map<String, Number> values = new LinkedHashMap<>();

  /** Creates an empty set of samples. */
  public Samples() {}

  /**
   * Adds a sample.
   *
   * @param labels alternating names and values
   */
  public Samples add(Number value, String... labels) {
    values.put(PrometheusText.labels(labels), value);
    return this;
  }

  Map<String, Number> values() {
    return values;
  }
}
