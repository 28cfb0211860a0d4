package io.varve.client.localfirst;

import io.varve.client.Event;
import java.util.List;

/** An item pulled from the log. Items arrive in log order. */
sealed interface Pulled {

  /**
   * An event.
   *
   * @param json the JSON as received, which is stored unchanged
   */
  record Recorded(Event event, String json) implements Pulled {}

  /** All matching events up to a position have arrived; {@code caughtUp} if it was the head. */
  record UpTo(long position, boolean caughtUp) implements Pulled {}

  /** A snapshot of a source's newest event per key, which replaces the earlier state. */
  record Latest(List<Recorded> events, long asOf) implements Pulled {
    public Latest {
      events = List.copyOf(events);
    }
  }
}
