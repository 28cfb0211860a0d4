package io.varve.gateway.identity;

import java.util.Objects;

/**
 * Thrown for an invalid key, key file or identity record. The message gives the fault and its
 * location.
 */
public final class IdentityFormatException extends IllegalArgumentException {
  private static final long serialVersionUID = 1L;

  private final String field;

  IdentityFormatException(String field, String message) {
    super(message);
    this.field = Objects.requireNonNull(field, "field");
  }

  /** Returns the invalid JSON field, or an empty string if the whole input is at fault. */
  public String field() {
    return field;
  }
}
