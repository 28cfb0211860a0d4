package io.varve.node.metrics;

import java.util.Locale;

/** The Prometheus type of a metric family. */
public enum MetricType {
  /** Only grows while the process lives. */
  COUNTER,
  /** Goes up and down. */
  GAUGE,
  /** How many values fell into each bucket, and their sum. */
  HISTOGRAM;

  /** The type's name in the text format. */
  public String text() {
    return name().toLowerCase(Locale.ROOT);
  }
}
