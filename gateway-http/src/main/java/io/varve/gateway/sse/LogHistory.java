package io.varve.gateway.sse;

import io.varve.client.Head;
import io.varve.client.ReadConsistency;
import io.varve.client.VarveClient;
import io.varve.gateway.cluster.Cluster;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The client and feeds bound to one log identity. When the identity changes, this history ends and
 * a new one starts, so that no stream mixes events from both.
 */
final class LogHistory {
  final VarveClient client;
  final Feeds feeds;
  private final LogHistories all;
  private final AtomicLong newestExpired = new AtomicLong();
  private final AtomicReference<@Nullable ConfirmedHead> confirmed = new AtomicReference<>();
  private final AtomicBoolean isConfirming = new AtomicBoolean();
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

  /** Reads the head with a linearizable read, and keeps it for all streams. */
  CompletableFuture<Head> confirmHead() {
    long requestedNanos = System.nanoTime();
    return client
        .headAsync(ReadConsistency.linearizable())
        .thenApply(head -> {
          ConfirmedHead read = new ConfirmedHead(head.position(), requestedNanos);
          confirmed.updateAndGet(known -> known == null ? read : known.orNewer(read));
          return head;
        });
  }

  /** Returns a head that was requested at or after a time. If there is none yet, requests one. */
  @Nullable ConfirmedHead confirmedSince(long nanos) {
    ConfirmedHead known = confirmed.get();
    if (known != null && known.requestedNanos() - nanos >= 0) {
      return known;
    }
    if (!over && isConfirming.compareAndSet(false, true)) {
      // A failure only leaves the streams unconfirmed; their feeds report lasting ones.
      var _ = confirmHead().whenComplete((head, failure) -> isConfirming.set(false));
    }
    return null;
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
