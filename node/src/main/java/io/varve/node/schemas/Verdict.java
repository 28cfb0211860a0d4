package io.varve.node.schemas;

import io.varve.proto.v1.SchemaViolation;
import java.util.List;
import java.util.Optional;

/**
 * What its schemas say of an event.
 *
 * @param hasSchema whether any applies to it
 * @param violation the first thing that is wrong
 * @param steps what finding that out has taken
 */
record Verdict(boolean hasSchema, Optional<SchemaViolation> violation, long steps) {

  static final Verdict NO_SCHEMA = new Verdict(false, Optional.empty(), 0);

  /** Holds an event against schemas, all of which it must satisfy. */
  static Verdict of(Subject event, List<CompiledSchema> schemas) {
    Steps steps = new Steps(event.data().size());
    for (CompiledSchema schema : schemas) {
      Optional<SchemaViolation> violation = schema.check(event.contentType(), event.data(), steps);
      if (violation.isPresent()) {
        return new Verdict(true, violation, steps.taken());
      }
    }
    return new Verdict(true, Optional.empty(), steps.taken());
  }
}
