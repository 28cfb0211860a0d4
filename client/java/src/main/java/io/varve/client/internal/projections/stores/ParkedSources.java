package io.varve.client.internal.projections.stores;

import io.varve.client.ErasureNotice;
import io.varve.client.Event;
import io.varve.client.FieldErasureNotice;
import io.varve.client.projections.ParkedAction;
import io.varve.client.projections.ParkedSource;
import io.varve.client.serialization.NewerEventException;
import java.util.Optional;

/** The transitions of a {@link ParkedSource}. */
public final class ParkedSources {
  private ParkedSources() {}

  public static ParkedSource of(Event failed, int partition, String error) {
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
  public static boolean needsNewerProgram(ParkedSource parked) {
    return parked.error().contains(NewerEventException.class.getName());
  }

  /** Returns a copy with one more parked event. */
  public static ParkedSource extended(ParkedSource parked, Event event, String newError) {
    return new ParkedSource(
        parked.source(),
        parked.partition(),
        parked.firstPosition(),
        event.position(),
        parked.events() + 1,
        newError,
        parked.action());
  }

  /**
   * If a notice erases the failed event or its fields, the source resumes; the error may quote that
   * event.
   */
  public static ParkedSource after(ParkedSource parked, Event event) {
    ParkedAction resumed =
        parked.action() == ParkedAction.NONE ? ParkedAction.RESUME : parked.action();
    if (FieldErasureNotice.of(event)
        .filter(of -> of.positions().contains(parked.firstPosition()))
        .isPresent()) {
      return from(
          parked,
          parked.firstPosition(),
          parked.events(),
          "fields of the failed event were erased",
          resumed);
    }
    Optional<ErasureNotice> notice = ErasureNotice.of(event);
    boolean erased =
        notice.filter(of -> of.positions().contains(parked.firstPosition())).isPresent();
    return erased || notice.filter(of -> of.upToVersion() > 0).isPresent()
        ? from(
            parked,
            parked.firstPosition(),
            parked.events(),
            "the failed event was erased",
            erased ? resumed : parked.action())
        : parked;
  }

  /** Returns a copy that starts at {@code position}; earlier events were replayed or skipped. */
  public static ParkedSource from(
      ParkedSource parked, long position, long left, String newError, ParkedAction newAction) {
    return new ParkedSource(
        parked.source(),
        parked.partition(),
        position,
        Math.max(position, parked.lastPosition()),
        Math.max(1, left),
        newError,
        newAction);
  }
}
