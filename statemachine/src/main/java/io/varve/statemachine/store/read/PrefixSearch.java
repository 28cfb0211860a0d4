package io.varve.statemachine.store.read;

import static io.varve.statemachine.store.read.MergedWindow.MAX_POSITIONS;

import io.varve.statemachine.LogReader.Direction;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.condition.Walk;
import io.varve.statemachine.store.LogColumns;
import io.varve.statemachine.store.StoreView;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Chooses between scanning a log for source prefixes and merging their sources' lists. As a walk,
 * it stops at every position while it scans, and only at the merged ones within a {@link
 * MergedWindow}.
 *
 * <p>Neither the number of sources nor their share of the log is known beforehand. So it merges
 * once the scan has wasted as much as a merge costs, and counts the sources on the way. A dense
 * prefix therefore costs a scan, and a sparse one costs a small multiple of its merge.
 *
 * <p>It holds no native resources, and can pass from one cursor to the next. Not thread-safe.
 */
final class PrefixSearch implements Walk {
  // In scanned events: opening a source's list, and fetching an event by position.
  private static final int SOURCE_COST = 8;
  private static final int FETCH_COST = 5;

  /** So few sources are merged without scanning first. */
  private static final int MIN_SOURCES = 32;

  /** Names are counted in growing batches, to spread the cost of an iterator. */
  private static final int MAX_COUNTED = 4_096;

  private final List<String> prefixes;
  private final Direction direction;

  /** Counts the sources: at first for its own sake, then during each merge. */
  private SourceScan sources;

  /** What a merge would have saved since the last one, in scanned events. */
  private long wasted = MIN_SOURCES * SOURCE_COST;

  /** The matches among the events for which that was counted. */
  private long matches;

  private @Nullable MergedWindow window;

  /** Where the latest cursor started. */
  private long start;

  /** The first position that the cursor has not passed. */
  private long position;

  PrefixSearch(List<String> prefixes, Direction direction) {
    this.prefixes = prefixes;
    this.direction = direction;
    this.sources = new SourceScan(prefixes);
  }

  /** Starts or resumes the search for a new cursor. */
  void startAt(long from) {
    start = from;
    position = from;
  }

  /** Whether a cursor from this position probably reads the page after the latest cursor's. */
  boolean continuesAt(long from) {
    return !direction.comesBefore(from, start)
        && (!direction.comesBefore(position, from) || (window != null && window.covers(from)));
  }

  /**
   * Does a bounded part of a merge, if one is due.
   *
   * @param view opened after this search was last used by another cursor
   * @return false if the merge is unfinished
   */
  boolean prepare(LogColumns log, StoreView view, long head) {
    if (window == null || (window.isComplete() && !window.covers(position))) {
      long remaining = direction == Direction.FORWARD ? head - position + 1 : position;
      // One window saves only the events between as many matches as it holds.
      long saving = wasted * MAX_POSITIONS / Math.max(MAX_POSITIONS, matches);
      if (remaining < 1 || !hasAtMost(Math.min(saving, remaining) / SOURCE_COST, log, view)) {
        return true;
      }
      wasted = 0;
      matches = 0;
      long count = sources.visited();
      sources = new SourceScan(prefixes);
      window = new MergedWindow(sources, direction, position, head, count);
    }
    return window.isComplete() || window.extend(log, view);
  }

  /** Whether the sources are known to be this few. Counts no more of them than that. */
  private boolean hasAtMost(long maxSources, LogColumns log, StoreView view) {
    int batch = (int) Math.min(MAX_COUNTED, Math.max(MIN_SOURCES, sources.visited() / 4));
    if (!sources.isFinished() && sources.visited() + batch <= maxSources) {
      sources.visit(log, view, batch, row -> {});
    }
    return sources.isFinished() && sources.visited() <= maxSources;
  }

  @Override
  public long seek(long from) {
    return window != null && window.covers(from) ? window.seek(from) : from;
  }

  /** Passes the cursor's next event, and returns whether it is a gap marker or has a prefix. */
  boolean accepts(StoredEvent event) {
    advanceTo(event.position());
    if (event.isMissing()) {
      return true;
    }
    String source = event.source();
    for (String prefix : prefixes) {
      if (source.startsWith(prefix)) {
        wasted = Math.max(0, wasted - FETCH_COST);
        matches = wasted == 0 ? 0 : matches + 1;
        return true;
      }
    }
    wasted++;
    return false;
  }

  /** Notes that the cursor has passed a position. */
  void advanceTo(long passed) {
    position = passed + direction.step();
  }

  /** The last position that the cursor has passed. */
  long lookedAt() {
    return position - direction.step();
  }

  /** Whether another cursor would have to repeat noticeable work without this search. */
  boolean isWorthKeeping() {
    return sources.visited() > 0;
  }

  long memoryBytes() {
    return window == null ? 0 : window.memoryBytes();
  }
}
