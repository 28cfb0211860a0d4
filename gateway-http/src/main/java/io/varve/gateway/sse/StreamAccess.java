package io.varve.gateway.sse;

import io.varve.gateway.cluster.Cluster;
import io.varve.gateway.cluster.ShareCache;
import io.varve.gateway.http.Access;
import io.varve.gateway.http.Caller;
import io.varve.gateway.http.Permissions;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Checks that the caller of an open stream may still read its selection. Thread-safe. */
final class StreamAccess {
  /**
   * With the staleness of {@link ShareCache}, this stays below the second that a withdrawal may
   * take.
   */
  private static final long CONFIRMATION_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private final ShareCache shares;
  private final Cluster log;
  private final FeedSelection selection;
  private volatile Caller caller;
  private volatile long confirmedUntilNanos = System.nanoTime();

  StreamAccess(ShareCache shares, Cluster log, FeedSelection selection, Caller caller) {
    this.shares = shares;
    this.log = log;
    this.selection = selection;
    this.caller = caller;
  }

  /** Whether events may be sent without {@link #confirm}. */
  boolean isConfirmed() {
    return System.nanoTime() - confirmedUntilNanos < 0;
  }

  /** Completes if the events that the stream already holds may be sent, however long that takes. */
  CompletableFuture<Void> confirm() {
    long until = System.nanoTime() + CONFIRMATION_NANOS;
    return shares
        .confirm(caller, log, this::require)
        .thenAccept(lasts -> {
          if (lasts) {
            confirmedUntilNanos = until;
          }
        });
  }

  /** Replaces and authorizes the caller. Returns its grants and shares. */
  CompletableFuture<Permissions> reauthorize(Caller reauthenticated) {
    caller = reauthenticated;
    return shares.authorize(
        () -> reauthenticated,
        log,
        withShares -> {
          require(withShares);
          return CompletableFuture.completedFuture(withShares.grants());
        });
  }

  private void require(Caller current) {
    Access.requireLog(current, log.name());
    selection.requireRead(current);
  }
}
