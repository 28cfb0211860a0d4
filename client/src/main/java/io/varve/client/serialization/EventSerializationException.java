package io.varve.client.serialization;

import io.varve.client.text.Printable;
import org.jspecify.annotations.Nullable;

/**
 * An event object that cannot be written and read back, or an event of a registered type that
 * cannot be read as its class. The message names the class or the event, and what is wrong with it.
 */
public sealed class EventSerializationException extends RuntimeException
    permits NewerEventException {
  private static final long serialVersionUID = 1L;

  EventSerializationException(String message, @Nullable Throwable cause) {
    // It quotes names and payloads, and ends up in logs.
    super(Printable.lines(message), cause);
  }
}
