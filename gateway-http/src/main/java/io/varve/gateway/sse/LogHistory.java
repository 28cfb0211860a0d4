package io.varve.gateway.sse;

import io.varve.client.VarveClient;
import io.varve.gateway.cluster.Cluster;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The client and feeds bound to one log identity. When the identity changes, this history ends and
 * a new one starts, so that no stream mixes events from both.
 */
final class LogHistory {
  final VarveClient client;
  final Feeds feeds;
  private final LogHistories all;
  private final AtomicLong newestExpired = new AtomicLong();
  private volatile boolean over;

  LogHistory(
      VarveClient client,
      LogHistories all,
      StreamContext streams,
      Fetcher fetcher,
      Feeds.Share share) {
    this.client = client;
    this.all = all;
    this.feeds =
        new Feeds(
            share.maxSelections(),
            share.ringBytes(),
            (selection, ringBytes) -> new Feed(streams, fetcher, this, selection, ringBytes));
  }

  Cluster log() {
    return all.log();
  }

  /**
   * The highest expired position when the newest stream began. Subscriptions do not report the
   * expiry of events that they have delivered, so feeds must not replay events up to it.
   */
  long newestExpired() {
    return newestExpired.get();
  }

  void noteExpired(long position) {
    newestExpired.accumulateAndGet(position, Math::max);
  }

  boolean isOver() {
    return over;
  }

  void end() {
    over = true;
  }

  /** Handles a failed call. On return, {@link #isOver} is true if the log was replaced. */
  void noticed(Throwable failure) {
    all.noticed(this, failure);
  }
}
