package io.varve.client;

import java.util.List;
import java.util.OptionalLong;

/**
 * How stored events fare against schemas.
 *
 * @param checked how many were held against a schema
 * @param invalid how many of those break it
 * @param withoutSchema how many have no schema, and so would be refused in {@link
 *     SchemaMode#CLOSED}; 0 if one schema was tried
 * @param examples the first 100 invalid ones
 * @param nextAfter for {@link Schemas#checkPart}: the position to go on after; empty = the head was
 *     reached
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

  /** A stored event, and the first thing that is wrong with it. */
  public record InvalidEvent(
      long position, String source, String type, SchemaViolation violation) {}
}
