package io.varve.backup;

import java.util.Map;
import java.util.Optional;

/** Environment variables. Blank values count as unset. */
record Environment(Map<String, String> variables) {
  Optional<String> value(String name) {
    return Optional.ofNullable(variables.get(name)).filter(value -> !value.isBlank());
  }

  /**
   * Returns a required variable.
   *
   * @throws IllegalArgumentException if it is unset
   */
  String required(String name) {
    return value(name)
        .orElseThrow(() -> new IllegalArgumentException("missing environment variable " + name));
  }

  /**
   * Returns an optional numeric variable.
   *
   * @throws IllegalArgumentException if the value is not a number from 1 to 9999
   */
  Optional<Integer> positive(String name) {
    Optional<String> text = value(name);
    if (text.isPresent() && !text.get().matches("[1-9]\\d{0,3}")) {
      throw new IllegalArgumentException(name + " must be a number from 1 to 9999: " + text.get());
    }
    return text.map(Integer::valueOf);
  }
}
