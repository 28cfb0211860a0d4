package io.varve.client.serialization;

import io.varve.client.internal.text.Printable;
import org.jspecify.annotations.Nullable;

/**
 * An object does not survive a serialization round trip, or an event of a registered type cannot be
 * decoded. The message names the class or event and the problem.
 */
public sealed class EventSerializationException extends RuntimeException
    permits NewerEventException {
  private static final long serialVersionUID = 1L;

  EventSerializationException(String message, @Nullable Throwable cause) {
    // Escape the message: it quotes names and payloads, and gets logged.
    super(Printable.lines(message), cause);
  }
}
