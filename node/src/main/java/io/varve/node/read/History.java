package io.varve.node.read;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.varve.sources.SystemSource;
import io.varve.statemachine.StoredEvent;
import java.util.Arrays;
import java.util.List;

/**
 * All events of a source or filter from the start of the log up to a position, encoded for sending.
 * Immutable.
 */
final class History {

  /** The heap that an event takes beside its encoding: two object headers and two array slots. */
  private static final int EVENT_OVERHEAD = 56;

  private final long epoch;
  private final long upTo;
  private final long[] positions;
  private final ByteString[] events;
  private final long bytes;
  private final long firstBookkeeping;

  private History(
      long epoch,
      long upTo,
      long[] positions,
      ByteString[] events,
      long bytes,
      long firstBookkeeping) {
    this.firstBookkeeping = firstBookkeeping;
    this.epoch = epoch;
    this.upTo = upTo;
    this.positions = positions;
    this.events = events;
    this.bytes = bytes;
  }

  /**
   * Starts a history.
   *
   * @param epoch see {@link HistoryCache#epoch}; taken before any event is read
   */
  static History empty(long epoch) {
    return new History(epoch, 0, new long[0], new ByteString[0], 0, Long.MAX_VALUE);
  }

  /** Returns this history, extended by all of its events up to a later position. */
  History plus(List<StoredEvent> later, long newUpTo) {
    if (later.isEmpty()) {
      return new History(epoch, newUpTo, positions, events, bytes, firstBookkeeping);
    }
    long[] allPositions = Arrays.copyOf(positions, size() + later.size());
    ByteString[] all = Arrays.copyOf(events, allPositions.length);
    long allBytes = bytes;
    int index = size();
    long bookkeeping = firstBookkeeping;
    for (StoredEvent event : later) {
      allPositions[index] = event.position();
      if (SystemSource.isBookkeeping(event.source())) {
        bookkeeping = Math.min(bookkeeping, event.position());
      }
      // A copy, because the message's array has spare capacity.
      all[index] = UnsafeByteOperations.unsafeWrap(event.message().toByteArray());
      allBytes += all[index++].size() + EVENT_OVERHEAD;
    }
    return new History(epoch, newUpTo, allPositions, all, allBytes, bookkeeping);
  }

  /** The position of the first event that can expire without a gap marker, or the maximum. */
  long firstBookkeeping() {
    return firstBookkeeping;
  }

  long epoch() {
    return epoch;
  }

  /** The position up to which no event is missing. */
  long upTo() {
    return upTo;
  }

  int size() {
    return events.length;
  }

  /** The heap that the events take. */
  long bytes() {
    return bytes;
  }

  long position(int index) {
    return positions[index];
  }

  ByteString event(int index) {
    return events[index];
  }

  /** The number of events below a position. */
  int countBelow(long position) {
    int found = Arrays.binarySearch(positions, position);
    return found >= 0 ? found : -found - 1;
  }
}
