package io.varve.gateway.sse;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The subscriptions of one log that streams share.
 *
 * <p>A selection is followed by a subscription of its own as long as there are few of them; past
 * that, streams share one subscription of the whole log, out of which the gateway picks. So a few
 * followers of a huge log cost what they need, and very many cost the log, once.
 *
 * <p>Used by the streams' thread, but for {@link #count}.
 */
final class Feeds {
  private static final Selection WHOLE_LOG = new Selection.WholeLog();

  private final int maxSelections;
  private final long ringBytes;
  private final Maker maker;
  private final Map<Selection, Feed> bySelection = new HashMap<>();
  private volatile int count;

  /** Makes a feed that is not open yet, which keeps so many bytes of recent events. */
  @FunctionalInterface
  interface Maker {
    /** The feed. */
    Feed make(Selection selection, long ringBytes);
  }

  /** What one log's feeds may take: see the constructor. */
  record Share(int maxSelections, long ringBytes) {}

  /**
   * No feeds yet.
   *
   * @param maxSelections how many selections may have one of their own
   * @param ringBytes how many bytes of recent events all feeds keep: half of them the whole log's
   */
  Feeds(int maxSelections, long ringBytes, Maker maker) {
    this.maxSelections = maxSelections;
    this.ringBytes = ringBytes;
    this.maker = maker;
  }

  /** The feed that a stream of a selection follows; opens one if there is none. */
  Feed of(Selection selection) {
    Feed existing = bySelection.get(selection);
    if (existing != null) {
      return existing;
    }
    Feed wholeLog = bySelection.get(WHOLE_LOG);
    if (wholeLog != null) {
      return wholeLog;
    }
    if (selection.equals(WHOLE_LOG) || selection.subscription().isEmpty()) {
      return open(WHOLE_LOG);
    }
    if (bySelection.size() >= maxSelections) {
      closeIdle(Duration.ZERO, System.nanoTime());
    }
    return open(bySelection.size() < maxSelections ? selection : WHOLE_LOG);
  }

  private Feed open(Selection selection) {
    long bytes =
        selection.equals(WHOLE_LOG) ? ringBytes / 2 : ringBytes / 2 / Math.max(1, maxSelections);
    Feed feed = maker.make(selection, bytes);
    bySelection.put(selection, feed);
    count = bySelection.size();
    feed.open();
    return feed;
  }

  /** How many there are. Any thread may ask. */
  int count() {
    return count;
  }

  /** Tells all who follow how far the log is without anything for them. */
  void sweep(long nowNanos) {
    bySelection.values().forEach(feed -> feed.sweep(nowNanos));
  }

  /** Closes those that no stream has needed for a time. */
  void closeIdle(Duration linger, long nowNanos) {
    for (Feed feed : List.copyOf(bySelection.values())) {
      if (feed.isIdle(linger, nowNanos)) {
        feed.close();
      }
    }
  }

  void closeAll() {
    List.copyOf(bySelection.values()).forEach(Feed::close);
  }

  /** A feed has closed. */
  void closed(Selection selection, Feed feed) {
    bySelection.remove(selection, feed);
    count = bySelection.size();
  }
}
