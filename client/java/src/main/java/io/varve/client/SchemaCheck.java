package io.varve.client;

import java.util.List;
import java.util.OptionalLong;

/**
 * The result of validating stored events against schemas.
 *
 * @param checked the number of events validated
 * @param invalid how many of them are invalid
 * @param withoutSchema the number of events without a schema, which {@link SchemaMode#CLOSED} would
 *     reject; 0 when checking a single schema
 * @param examples the first 100 invalid events
 * @param nextAfter for {@link Schemas#checkPart}, the position to resume after; empty once the head
 *     is reached
 */
public record SchemaCheck(
    long checked,
    long invalid,
    long withoutSchema,
    List<InvalidEvent> examples,
    OptionalLong nextAfter) {

  public SchemaCheck {
    examples = List.copyOf(examples);
  }

  /** A stored event and its first violation. */
  public record InvalidEvent(
      long position, String source, String type, SchemaViolation violation) {}
}
