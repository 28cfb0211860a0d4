package io.varve.client;

import io.varve.client.internal.text.Printable;

/**
 * A read reached expired or erased events that the caller has not opted to handle. Retrying does
 * not help. The code is {@link ErrorCode#OUT_OF_RANGE}.
 */
public final class EventsGoneException extends VarveException {
  private static final long serialVersionUID = 1L;

  /** Public for application tests. */
  public EventsGoneException(String message) {
    super(ErrorCode.OUT_OF_RANGE, message, "", null);
  }

  /**
   * Creates the exception for an {@linkplain Event#isErased erased event} or a {@linkplain
   * Event#isMissing gap marker}.
   *
   * @param remedy advice on how to handle such events
   */
  public EventsGoneException(Event gone, String remedy) {
    this(
        (gone.isErased()
                ? "version " + gone.version() + " was erased"
                : "events have expired, " + gone.data().toUtf8() + ",")
            + (gone.source().isEmpty()
                ? " in the log"
                : " in the source '" + Printable.line(gone.source()) + "'")
            + ": "
            + remedy);
  }
}
