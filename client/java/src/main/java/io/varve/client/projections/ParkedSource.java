package io.varve.client.projections;

import io.varve.client.ErasureNotice;
import io.varve.client.Event;
import io.varve.client.FieldErasureNotice;
import io.varve.client.serialization.NewerEventException;
import java.util.Objects;
import java.util.Optional;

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

  static ParkedSource of(Event failed, int partition, String error) {
    return new ParkedSource(
        failed.source(),
        partition,
        failed.position(),
        failed.position(),
        1,
        error,
        ParkedAction.NONE);
  }

  /** Whether the failed event's type or generation was unknown. Only the error's text is stored. */
  boolean needsNewerProgram() {
    return error.contains(NewerEventException.class.getName());
  }

  /** Returns a copy with one more parked event. */
  ParkedSource extended(Event event, String newError) {
    return new ParkedSource(
        source, partition, firstPosition, event.position(), events + 1, newError, action);
  }

  /**
   * If a notice erases the failed event or its fields, the source resumes; the error may quote that
   * event.
   */
  ParkedSource after(Event event) {
    ParkedAction resumed = action == ParkedAction.NONE ? ParkedAction.RESUME : action;
    if (FieldErasureNotice.of(event)
        .filter(of -> of.positions().contains(firstPosition))
        .isPresent()) {
      return from(firstPosition, events, "fields of the failed event were erased", resumed);
    }
    Optional<ErasureNotice> notice = ErasureNotice.of(event);
    boolean erased = notice.filter(of -> of.positions().contains(firstPosition)).isPresent();
    return erased || notice.filter(of -> of.upToVersion() > 0).isPresent()
        ? from(firstPosition, events, "the failed event was erased", erased ? resumed : action)
        : this;
  }

  /** Returns a copy that starts at {@code position}; earlier events were replayed or skipped. */
  ParkedSource from(long position, long left, String newError, ParkedAction newAction) {
    return new ParkedSource(
        source,
        partition,
        position,
        Math.max(position, lastPosition),
        Math.max(1, left),
        newError,
        newAction);
  }
}
