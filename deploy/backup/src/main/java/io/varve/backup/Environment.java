package io.varve.backup;

import java.util.Map;
import java.util.Optional;

/** Environment variables; a blank one is not set. */
record Environment(Map<String, String> variables) {
  Optional<String> value(String name) {
    return Optional.ofNullable(variables.get(name)).filter(value -> !value.isBlank());
  }

  /**
   * A variable that must be set.
   *
   * @throws IllegalArgumentException if it is not
   */
  String required(String name) {
    return value(name)
        .orElseThrow(() -> new IllegalArgumentException("the environment has no " + name));
  }

  /**
   * A number, if it is set.
   *
   * @throws IllegalArgumentException if it is none from 1 to 9999
   */
  Optional<Integer> positive(String name) {
    Optional<String> text = value(name);
    if (text.isPresent() && !text.get().matches("[1-9]\\d{0,3}")) {
      throw new IllegalArgumentException(name + " must be a number from 1 to 9999: " + text.get());
    }
    return text.map(Integer::valueOf);
  }
}
