package io.varve.node.read;

import io.varve.statemachine.EventCursor;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.LogReader.Direction;
import io.varve.statemachine.StoredEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Caches the newest events, read and encoded once for all caught-up subscriptions. Bounded by count
 * and size; filled on demand. Thread-safe.
 */
final class TailWindow implements RecentEvents {

  private final LogReader reader;
  private final int maxEvents;
  private final long maxBytes;

  /** Each event at its position modulo the length: positions have no gaps. */
  private final @Nullable StoredEvent[] ring;

  private int count;
  private long bytes;

  /** The position of the newest event in the window, or where it would begin if it is empty. */
  private long last;

  private volatile long eventsRead;

  TailWindow(LogReader reader, int maxEvents, long maxBytes) {
    this.reader = reader;
    this.maxEvents = maxEvents;
    this.maxBytes = maxBytes;
    this.ring = new StoredEvent[maxEvents];
  }

  /** The number of events read into this cache. */
  long eventsRead() {
    return eventsRead;
  }

  @Override
  public synchronized Optional<List<StoredEvent>> after(long position, int max) {
    extend();
    forgetUpTo(reader.gone().newest());
    if (position < last - count) {
      return Optional.empty();
    }
    int found = (int) Math.min(max, Math.max(0, last - position));
    List<StoredEvent> events = new ArrayList<>(found);
    for (long next = position + 1; events.size() < found; next++) {
      events.add(at(next));
    }
    return Optional.of(events);
  }

  synchronized long bytes() {
    return bytes;
  }

  private void extend() {
    long head = reader.head();
    if (head - last > maxEvents) {
      // After an unused period or a burst, skip ahead; subscribers catch up from the store.
      skipTo(head);
    }
    if (head <= last) {
      return;
    }
    try (EventCursor cursor = reader.log(last + 1, Direction.FORWARD)) {
      for (Optional<StoredEvent> next = cursor.next(); next.isPresent(); next = cursor.next()) {
        if (next.get().isMissing()) {
          skipTo(next.get().position());
        } else {
          add(next.get());
        }
      }
    }
  }

  private void skipTo(long position) {
    forgetUpTo(last);
    last = position;
  }

  private void forgetUpTo(long position) {
    while (count > 0 && last - count < position) {
      removeOldest();
    }
  }

  @SuppressWarnings("NonAtomicVolatileUpdate") // written under the lock, read without
  private void add(StoredEvent event) {
    if (count == maxEvents) {
      removeOldest();
    }
    last = event.position();
    ring[slot(last)] = event;
    count++;
    eventsRead++;
    bytes += event.message().size();
    while (bytes > maxBytes && count > 1) {
      removeOldest();
    }
  }

  private void removeOldest() {
    long oldest = last - count + 1;
    bytes -= at(oldest).message().size();
    ring[slot(oldest)] = null;
    count--;
  }

  private StoredEvent at(long position) {
    return Objects.requireNonNull(ring[slot(position)]);
  }

  private int slot(long position) {
    return (int) (position % maxEvents);
  }
}
