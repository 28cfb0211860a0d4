package io.varve.metrics;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Values of a family whose labels are only known when it is read, such as one per peer. Not
 * thread-safe.
 */
public final class Samples {

  private final Map<Labels, Number> values = new LinkedHashMap<>();

  /** Creates an empty set of samples. */
  public Samples() {}

  /**
   * Adds a sample.
   *
   * @param labels alternating names and values
   */
  public Samples add(Number value, String... labels) {
    values.put(Labels.of(labels), value);
    return this;
  }

  Map<Labels, Number> values() {
    return values;
  }
}
