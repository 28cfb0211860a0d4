package io.varve.metrics;

import java.util.Locale;

/** The Prometheus type of a metric family. */
public enum MetricType {
  /** Only grows while the process lives. */
  COUNTER,
  /** Goes up and down. */
  GAUGE,
  /** How many values fell into each bucket, and their sum. */
  HISTOGRAM,
  /** Quantiles of recent values, and the count of all values. */
  SUMMARY;

  /** The type's name in the text format. */
  String text() {
    return name().toLowerCase(Locale.ROOT);
  }
}
