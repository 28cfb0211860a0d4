package io.varve.metrics;

import java.util.ArrayList;
import java.util.List;

/** The labels of one series, as alternating names and values. */
record Labels(List<String> namesAndValues) {

  static Labels of(String... namesAndValues) {
    if (namesAndValues.length % 2 != 0) {
      throw new IllegalArgumentException("a label without a value");
    }
    return new Labels(List.of(namesAndValues));
  }

  Labels with(String name, String value) {
    List<String> extended = new ArrayList<>(namesAndValues);
    extended.add(name);
    extended.add(value);
    return new Labels(extended);
  }
}
