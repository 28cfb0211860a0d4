package io.varve.client.localfirst;

import java.util.Objects;
import java.util.Optional;

/**
 * What went wrong.
 *
 * @param code the gateway's code, such as {@code PERMISSION_DENIED}; {@code UNREACHABLE} when no
 *     gateway answers, {@code INVALID_ANSWER} when what answers is not a gateway, {@code STORE}
 *     when the file store fails
 * @param detail for people
 * @param pointer if an event breaks its schema: the JSON pointer of the value at fault
 * @param rule and the rule that it breaks, such as {@code minimum}
 */
public record LocalProblem(
    String code, String detail, Optional<String> pointer, Optional<String> rule) {
  public LocalProblem {
    Objects.requireNonNull(code, "code");
    Objects.requireNonNull(detail, "detail");
    Objects.requireNonNull(pointer, "pointer");
    Objects.requireNonNull(rule, "rule");
  }

  /** One that is not about a schema. */
  public LocalProblem(String code, String detail) {
    this(code, detail, Optional.empty(), Optional.empty());
  }
}
