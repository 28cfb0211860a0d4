package io.varve.client;

import java.nio.charset.StandardCharsets;
import java.util.Objects;

/**
 * A value that an event must have in a {@linkplain VarveClient#indexes() field index}.
 *
 * @param index the index's name
 * @param value a string, or an integer in decimal digits: 1 to 512 bytes of valid Unicode
 */
public record FieldMatch(String index, String value) {
  public FieldMatch {
    Objects.requireNonNull(index, "index");
    Objects.requireNonNull(value, "value");
    // Encoding would replace the surrogate with a question mark, and so select another value.
    if (!StandardCharsets.UTF_8.newEncoder().canEncode(value)) {
      throw new IllegalArgumentException(
          "the value for the index '" + index + "' contains an unpaired surrogate");
    }
  }
}
