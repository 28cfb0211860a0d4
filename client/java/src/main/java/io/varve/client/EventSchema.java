package io.varve.client;

import java.util.Objects;

/**
 * The payload schema of one generation of an event type.
 *
 * @param type the event type, 1 to 512 bytes of UTF-8
 * @param generation the {@code eventGeneration} in the events' metadata; 1 for events without one
 * @param definition a JSON Schema of at most 64 KiB, without external references
 */
public record EventSchema(String type, int generation, String definition) {

  public EventSchema {
    Objects.requireNonNull(type, "type");
    Objects.requireNonNull(definition, "definition");
    if (generation < 1) {
      throw new IllegalArgumentException("generation must be 1 or more: " + generation);
    }
  }
}
