package io.varve.statemachine.store.read;

import io.varve.statemachine.EventCursor;
import io.varve.statemachine.StoredEvent;
import java.util.Optional;

/**
 * A cursor over the events under source prefixes, among those that a {@link PrefixSearch} finds.
 */
final class PrefixCursor implements EventCursor {
  // A few milliseconds' work.
  private static final int MAX_SKIPPED_EVENTS = 4_096;
  private static final int MAX_SKIPPED_BYTES = 4 << 20;

  private final FilterCursor candidates;
  private final PrefixSearch search;
  private final Runnable suspend;

  private Optional<StoredEvent> next = Optional.empty();
  private boolean ended;
  private boolean closed;

  // Counted across matches, since callers do not see skipped events and cannot budget for them.
  private int skippedEvents;
  private int skippedBytes;

  /**
   * @param candidates restricted by {@code search}
   * @param suspend keeps the search for a later cursor; runs if this one is closed before its end
   */
  PrefixCursor(FilterCursor candidates, PrefixSearch search, Runnable suspend) {
    this.candidates = candidates;
    this.search = search;
    this.suspend = suspend;
  }

  @Override
  public boolean look() {
    candidates.requireOpen();
    while (next.isEmpty() && !ended) {
      if (skippedEvents == MAX_SKIPPED_EVENTS || skippedBytes >= MAX_SKIPPED_BYTES) {
        skippedEvents = 0;
        skippedBytes = 0;
        return false;
      }
      if (!search.prepare(candidates.log(), candidates.view(), head())) {
        return false;
      }
      if (!candidates.look()) {
        search.advanceTo(candidates.lookedAt());
        return false;
      }
      Optional<StoredEvent> candidate = candidates.next();
      ended = candidate.isEmpty();
      if (ended || search.accepts(candidate.get())) {
        next = candidate;
      } else {
        skippedEvents++;
        skippedBytes += candidate.get().size();
      }
    }
    return true;
  }

  @Override
  public long lookedAt() {
    return search.lookedAt();
  }

  @Override
  public Optional<StoredEvent> next() {
    while (!look()) {
      // Unlike look(), next() searches until it has a result.
    }
    Optional<StoredEvent> found = next;
    next = Optional.empty();
    return found;
  }

  @Override
  public long head() {
    return candidates.head();
  }

  @Override
  public void close() {
    if (!closed && !ended) {
      suspend.run();
    }
    closed = true;
    candidates.close();
  }
}
