package io.varve.client;

import io.varve.client.text.Printable;

/**
 * Events that were to be read have expired or were erased, and the program has not said what to do
 * about that. Trying again does not help. Its code is {@link ErrorCode#OUT_OF_RANGE}.
 */
public final class EventsGoneException extends VarveException {
  private static final long serialVersionUID = 1L;

  /** Tests of applications may make their own. */
  public EventsGoneException(String message) {
    super(ErrorCode.OUT_OF_RANGE, message, "", null);
  }

  /**
   * For an event that {@linkplain Event#isErased is erased} or {@linkplain Event#isMissing stands
   * for expired ones}.
   *
   * @param remedy how the program says what to do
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
