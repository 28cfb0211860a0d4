package io.varve.gateway.sse;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The shared upstream subscriptions of one log.
 *
 * <p>Each selection gets its own subscription, up to a limit. Beyond that, streams share one
 * subscription to the whole log, which the gateway filters. A few streams thus transfer only their
 * own events, and many streams transfer the log only once.
 *
 * <p>Confined to the stream thread, except for {@link #count}.
 */
final class Feeds {
  private static final FeedSelection WHOLE_LOG = new FeedSelection.WholeLog();

  private final int maxSelections;
  private final long ringBytes;
  private final Maker maker;
  private final Map<FeedSelection, Feed> bySelection = new HashMap<>();
  private volatile int count;

  /** Creates an unopened feed that buffers {@code ringBytes} of recent events. */
  @FunctionalInterface
  interface Maker {
    Feed make(FeedSelection selection, long ringBytes);
  }

  /** The limits for one log's feeds, as passed to the constructor. */
  record Share(int maxSelections, long ringBytes) {}

  /**
   * @param maxSelections the maximum number of selections with their own feed
   * @param ringBytes the total size of the feeds' buffers; half is for the whole-log feed
   */
  Feeds(int maxSelections, long ringBytes, Maker maker) {
    this.maxSelections = maxSelections;
    this.ringBytes = ringBytes;
    this.maker = maker;
  }

  /** Returns the feed for a selection, opening one if necessary. */
  Feed of(FeedSelection selection) {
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

  private Feed open(FeedSelection selection) {
    long bytes =
        selection.equals(WHOLE_LOG) ? ringBytes / 2 : ringBytes / 2 / Math.max(1, maxSelections);
    Feed feed = maker.make(selection, bytes);
    bySelection.put(selection, feed);
    count = bySelection.size();
    feed.open();
    return feed;
  }

  /** Returns the number of feeds. Thread-safe. */
  int count() {
    return count;
  }

  void sweep(long nowNanos) {
    bySelection.values().forEach(feed -> feed.sweep(nowNanos));
  }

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

  /** Removes a feed that has closed. */
  void closed(FeedSelection selection, Feed feed) {
    bySelection.remove(selection, feed);
    count = bySelection.size();
  }
}
