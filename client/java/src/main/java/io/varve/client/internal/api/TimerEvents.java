package io.varve.client.internal.api;

import io.varve.client.NewEvent;
import io.varve.client.Timer;
import java.util.function.BiFunction;
import java.util.function.UnaryOperator;

/** Copies timers with changed events. */
public final class TimerEvents {
  private TimerEvents() {}

  /**
   * Returns a timer as an append takes it.
   *
   * @param defaultSource used unless the timer has a source
   * @param encode encodes an event object for a source; not called for a {@link NewEvent}
   */
  public static Timer encode(
      Timer timer, String defaultSource, BiFunction<String, Object, NewEvent> encode) {
    String owner = timer.source().isEmpty() ? defaultSource : timer.source();
    return new Timer(
        owner,
        timer.name(),
        timer.at(),
        timer.delay(),
        timer.event().map(one -> one instanceof NewEvent ? one : encode.apply(owner, one)));
  }

  /** Changes a timer's encoded event, if it has one. */
  public static Timer map(Timer timer, UnaryOperator<NewEvent> change) {
    return new Timer(
        timer.source(), timer.name(), timer.at(), timer.delay(), timer.newEvent().map(change));
  }
}
