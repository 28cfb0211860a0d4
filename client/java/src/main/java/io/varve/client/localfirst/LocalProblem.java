package io.varve.client.localfirst;

import java.util.Objects;
import java.util.Optional;

/**
 * An error reported by a gateway or by the buffer.
 *
 * @param code the gateway's code, such as {@code PERMISSION_DENIED}; or {@code UNREACHABLE} if no
 *     gateway responds, {@code INVALID_ANSWER} if the response is not a gateway's, {@code STORE} if
 *     the buffer file fails
 * @param detail a human-readable description
 * @param pointer for a schema violation, the JSON pointer of the offending value
 * @param rule for a schema violation, the violated rule, such as {@code minimum}
 */
public record LocalProblem(
    String code, String detail, Optional<String> pointer, Optional<String> rule) {
  public LocalProblem {
    Objects.requireNonNull(code, "code");
    Objects.requireNonNull(detail, "detail");
    Objects.requireNonNull(pointer, "pointer");
    Objects.requireNonNull(rule, "rule");
  }

  /** Creates a problem that is not a schema violation. */
  LocalProblem(String code, String detail) {
    this(code, detail, Optional.empty(), Optional.empty());
  }
}
