package io.varve.client.projections;

import java.util.Objects;

/**
 * A source whose events are parked (dead-lettered) because one of them could not be applied. The
 * events stay in the log and are replayed from there.
 *
 * @param source the source
 * @param partition the number of the source's partition
 * @param firstPosition the position of the failed event; the source's later events are parked too
 * @param lastPosition the position of the newest parked event
 * @param events the number of parked events
 * @param error the handler's last error, truncated to {@link #MAX_ERROR_LENGTH} characters
 * @param action the requested action that has not completed yet
 */
public record ParkedSource(
    String source,
    int partition,
    long firstPosition,
    long lastPosition,
    long events,
    String error,
    ParkedAction action) {

  /** The maximum length of a stored error, in characters. */
  public static final int MAX_ERROR_LENGTH = 1_000;

  public ParkedSource {
    Objects.requireNonNull(source, "source");
    Objects.requireNonNull(action, "action");
    if (firstPosition < 1 || lastPosition < firstPosition || events < 1) {
      throw new IllegalArgumentException(
          "invalid parked source: positions %d to %d, %d events"
              .formatted(firstPosition, lastPosition, events));
    }
    if (error.length() > MAX_ERROR_LENGTH) {
      error = error.substring(0, MAX_ERROR_LENGTH);
    }
  }
}
