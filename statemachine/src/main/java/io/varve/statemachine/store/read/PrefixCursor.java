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
    for (int events = 0, bytes = 0; next.isEmpty() && !ended; events++) {
      if (events == MAX_SKIPPED_EVENTS
          || bytes >= MAX_SKIPPED_BYTES
          || !search.prepare(candidates.log(), candidates.view(), head())) {
        return false;
      }
      if (!candidates.look()) {
        search.advanceTo(candidates.lookedAt());
        return false;
      }
      Optional<StoredEvent> candidate = candidates.next();
      ended = candidate.isEmpty();
      if (!ended) {
        bytes += candidate.get().size();
        next = search.accepts(candidate.get()) ? candidate : Optional.empty();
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
