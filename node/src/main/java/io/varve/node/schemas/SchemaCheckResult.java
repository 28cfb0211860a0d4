package io.varve.node.schemas;

import io.varve.proto.v1.SchemaViolation;
import java.util.List;
import java.util.Optional;

/**
 * The result of validating an event.
 *
 * @param hasSchema whether any schema applies
 * @param violation the first violation
 * @param steps the cost of the validation
 */
record SchemaCheckResult(boolean hasSchema, Optional<SchemaViolation> violation, long steps) {

  static final SchemaCheckResult NO_SCHEMA = new SchemaCheckResult(false, Optional.empty(), 0);

  /** Validates an event against all of the given schemas. */
  static SchemaCheckResult of(CheckedEvent event, List<CompiledSchema> schemas, Steps steps) {
    for (CompiledSchema schema : schemas) {
      Optional<SchemaViolation> violation = schema.check(event.contentType(), event.data(), steps);
      if (violation.isPresent()) {
        return new SchemaCheckResult(true, violation, steps.taken());
      }
    }
    return new SchemaCheckResult(true, Optional.empty(), steps.taken());
  }
}
