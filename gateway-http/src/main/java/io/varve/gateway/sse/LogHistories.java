package io.varve.gateway.sse;

import io.varve.client.VarveClient;
import io.varve.gateway.cluster.Cluster;
import java.util.function.Consumer;

/** Knows which history the log has now, and tells when it is replaced. Thread-safe. */
final class LogHistories {
  private final Cluster cluster;
  private final StreamContext streams;
  private final Fetcher fetcher;
  private final Feeds.Share share;
  private final Consumer<LogHistory> ended;
  private volatile LogHistory current;

  /**
   * Begins with the log as it is.
   *
   * @param ended is told each history that is over, once, by any thread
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
    // Told before asked: one that takes this one's place in between is not missed.
    cluster.onReplaced(this::look);
    look();
  }

  Cluster log() {
    return cluster;
  }

  LogHistory current() {
    return current;
  }

  /** A call with a history's client failed. */
  void noticed(LogHistory used, Throwable failure) {
    cluster.noticed(used.client, failure);
    look(); // Whoever noticed it first may not have told it yet.
  }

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
