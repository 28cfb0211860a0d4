package io.varve.node.read;

import io.varve.sources.SystemSource;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.StoredEvent;
import java.util.List;

/**
 * All events of a source or filter from the start of the log up to a position, encoded for sending.
 * If a source's oldest events have expired, their gap marker comes first. Immutable.
 *
 * @param epoch every change up to this one is reflected in the events
 * @param upTo the position up to which the events are complete
 * @param expiredVersions the number of versions that the gap marker stands for; 0 = no marker
 * @param firstBookkeeping the position of the first event that can expire without a gap marker, or
 *     the maximum
 * @param currentAt a {@linkplain LogReader#changeMark mark} at which it had all events; 0 = none
 */
record History(
    Epoch epoch,
    long upTo,
    PackedEvents events,
    long expiredVersions,
    long firstBookkeeping,
    long currentAt) {
  /**
   * A log's counts of erased events and of dropped indexes.
   *
   * @param indexDrops 0 unless the filter has fields
   */
  record Epoch(long erased, long indexDrops) {}

  /** Starts a history. The epoch must be taken before any event is read. */
  static History empty(Epoch epoch) {
    return new History(epoch, 0, PackedEvents.NONE, 0, Long.MAX_VALUE, 0);
  }

  /** Returns this history at a count of erased events up to which it was found unchanged. */
  History at(long erased) {
    return new History(
        new Epoch(erased, epoch.indexDrops()),
        upTo,
        events,
        expiredVersions,
        firstBookkeeping,
        currentAt);
  }

  /** Returns this history, which was found complete and unchanged after a mark was taken. */
  History currentAt(long mark) {
    return new History(
        epoch, upTo, events, expiredVersions, firstBookkeeping, Math.max(currentAt, mark));
  }

  /** Whether these events have no gap marker, except for one of a source's oldest versions. */
  boolean accepts(List<StoredEvent> later) {
    int index = events.size();
    for (StoredEvent event : later) {
      // Only a source's markers have a version.
      if (event.isMissing() && (index > 0 || event.version() == 0)) {
        return false;
      }
      index++;
    }
    return true;
  }

  /** Returns this history, extended by all of its events up to a later position. */
  History plus(List<StoredEvent> later, long newUpTo) {
    long expired = expiredVersions;
    long bookkeeping = firstBookkeeping;
    for (StoredEvent event : later) {
      if (event.isMissing()) {
        expired = event.version();
      } else if (SystemSource.isBookkeeping(event.source())) {
        bookkeeping = Math.min(bookkeeping, event.position());
      }
    }
    return new History(epoch, newUpTo, events.plus(later), expired, bookkeeping, currentAt);
  }

  /** The position of the gap marker; 0 = none. */
  long newestExpired() {
    return expiredVersions == 0 ? 0 : events.position(0);
  }

  /** For a source, the version at index 0. */
  long firstVersion() {
    return Math.max(1, expiredVersions);
  }

  /** For a source, the first version that this history lacks. */
  long nextVersion() {
    return firstVersion() + events.size();
  }
}
