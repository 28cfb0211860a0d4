package io.varve.gateway.sse;

import io.varve.client.VarveClient;
import io.varve.gateway.cluster.Cluster;
import java.util.function.Consumer;

/** Tracks a log's current {@link LogHistory} and reports its replacement. Thread-safe. */
final class LogHistories {
  private final Cluster cluster;
  private final StreamContext streams;
  private final Fetcher fetcher;
  private final Feeds.Share share;
  private final Consumer<LogHistory> ended;
  private volatile LogHistory current;

  /**
   * @param ended called once for each replaced history, on any thread
   */
  LogHistories(
      Cluster cluster,
      StreamContext streams,
      Fetcher fetcher,
      Feeds.Share share,
      Consumer<LogHistory> ended) {
    this.share = share;
    this.cluster = cluster;
    this.streams = streams;
    this.fetcher = fetcher;
    this.ended = ended;
    this.current = new LogHistory(cluster.client(), this, streams, fetcher, share);
    // Register before checking, so that a replacement in between is not missed.
    cluster.onReplaced(this::look);
    look();
  }

  Cluster log() {
    return cluster;
  }

  LogHistory current() {
    return current;
  }

  /** Handles the failure of a call made with a history's client. */
  void noticed(LogHistory used, Throwable failure) {
    cluster.noticed(used.client, failure);
    look(); // Another thread may have replaced the client but not yet run the callbacks.
  }

  @SuppressWarnings("ReferenceEquality")
  private void look() {
    LogHistory old;
    synchronized (this) {
      old = current;
      VarveClient client = cluster.client();
      if (old.client == client) {
        return;
      }
      current = new LogHistory(client, this, streams, fetcher, share);
      old.end();
    }
    ended.accept(old);
  }
}
