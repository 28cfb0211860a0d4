package io.varve.gateway.sse;

import io.varve.client.Bytes;
import io.varve.client.Event;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A buffer of a feed's recent events: all events after a position called the floor. Each event is
 * serialized once, on first use. Not thread-safe.
 */
final class Ring {

  /** An event's approximate memory use, excluding payload and metadata. */
  private static final int OVERHEAD_BYTES = 768;

  private final long limitBytes;
  private final Deque<Recent> events = new ArrayDeque<>();
  private long bytes;
  private long floor;

  /**
   * Creates an empty ring.
   *
   * @param limitBytes the approximate capacity; one event is kept regardless of size
   * @param floor the exclusive start position
   */
  Ring(long limitBytes, long floor) {
    this.limitBytes = limitBytes;
    this.floor = floor;
  }

  long floor() {
    return floor;
  }

  /** Adds the next event and evicts the oldest while over capacity. */
  Recent add(Event event) {
    if (event.isErasureNotice()) {
      // Buffered events may have been erased. Make streams read the log, which has the stubs.
      events.clear();
      bytes = 0;
      floor = event.position() - 1;
    }
    Recent added = new Recent(event);
    events.addLast(added);
    bytes += added.size;
    while (bytes > limitBytes && events.size() > 1) {
      Recent dropped = events.removeFirst();
      bytes -= dropped.size;
      floor = dropped.event.position();
    }
    return added;
  }

  /**
   * Returns the matching events after a position, in order.
   *
   * @param after at or above the floor
   */
  List<Recent> after(long after, Predicate<Event> wanted) {
    List<Recent> found = new ArrayList<>();
    for (Iterator<Recent> newest = events.descendingIterator(); newest.hasNext(); ) {
      Recent recent = newest.next();
      if (recent.event.position() <= after) {
        break;
      }
      if (wanted.test(recent.event)) {
        found.add(recent);
      }
    }
    Collections.reverse(found);
    return found;
  }

  /** An event and its lazily encoded frame. */
  static final class Recent {
    private Event event;
    private @Nullable Frame frame;
    private final long size;

    private Recent(Event event) {
      this.event = event;
      // Base64 makes the frame up to a third larger than the payload.
      this.size = OVERHEAD_BYTES + 4L * (event.data().size() + event.metadata().size()) / 3;
    }

    long position() {
      return event.position();
    }

    Frame frame() {
      Frame made = frame;
      if (made == null) {
        made = Frame.of(event);
        frame = made;
        // The frame now holds the payload, so keep only the labels needed for matching.
        event = labelsOf(event);
      }
      return made;
    }

    private static Event labelsOf(Event event) {
      return event.toNewEvent().toBuilder()
          .data(Bytes.empty())
          .metadata(Bytes.empty())
          .build()
          .recordedAt(
              event.position(),
              event.version(),
              event.recorded(),
              event.clientId(),
              event.bufferId(),
              event.clientSequence());
    }
  }
}
