package io.varve.client;

import io.varve.client.internal.text.Names;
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
    Names.require(value, "value");
  }
}
