package io.varve.client;

import io.varve.client.internal.text.Names;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * Sets or cancels a timer, atomically with the append that it is part of. A timer is identified by
 * its log, source and name, and fires once, by appending its event. Needs format level 6.
 *
 * <p>Return it from a command, which supplies the source and encodes the event. In an {@link
 * AppendRequest}, the event must be a {@link NewEvent}.
 *
 * @param source up to 498 bytes; empty = that of the command
 * @param name 1 to 512 bytes. Setting a pending timer again replaces it
 * @param at the due time, from 1970 on; a past one fires at once
 * @param delay instead of {@code at}: 0 to 100 years after the append's recorded time
 * @param event the event to append; empty for a cancellation
 */
public record Timer(
    String source,
    String name,
    Optional<Instant> at,
    Optional<Duration> delay,
    Optional<Object> event) {

  public Timer {
    Names.require(source, "source");
    Names.require(name, "name");
    if (at.stream().count() + delay.stream().count() != event.stream().count()) {
      throw new IllegalArgumentException(
          "a timer needs an event and either a time or a delay; a cancellation must have none of"
              + " them");
    }
    if (event.orElse(null) instanceof NewEvent encoded) {
      source = encoded.source();
    }
  }

  /** Sets a timer that fires a delay after the append. */
  public static Timer after(Duration delay, String name, Object event) {
    return new Timer("", name, Optional.empty(), Optional.of(delay), Optional.of(event));
  }

  /** Sets a timer that fires at a time. */
  public static Timer at(Instant due, String name, Object event) {
    return new Timer("", name, Optional.of(due), Optional.empty(), Optional.of(event));
  }

  /** Cancels a timer of the command's or aggregate's source, if it is pending. */
  public static Timer cancel(String name) {
    return cancel("", name);
  }

  /** Cancels a source's timer, if it is pending. */
  public static Timer cancel(String source, String name) {
    return new Timer(source, name, Optional.empty(), Optional.empty(), Optional.empty());
  }

  /**
   * Returns the encoded event; empty for a cancellation.
   *
   * @throws IllegalArgumentException if the event is not a {@link NewEvent}
   */
  public Optional<NewEvent> newEvent() {
    return event.map(one -> {
      if (one instanceof NewEvent encoded) {
        return encoded;
      }
      throw new IllegalArgumentException(
          "the timer '"
              + name
              + "' has a "
              + one.getClass().getName()
              + ": outside commands and aggregates, pass a NewEvent, such as codec.encode(source, event).build()");
    });
  }
}
