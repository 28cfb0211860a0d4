package io.varve.node.raft;

import io.varve.node.scheduling.Time;
import java.io.IOException;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.protocol.exceptions.ServerNotReadyException;
import org.apache.ratis.server.RaftServer;

/**
 * Applies backpressure when a follower receives entries faster than it applies them. Ratis keeps
 * each entry on the heap until it is applied. Thread-safe.
 */
final class ApplyBacklog {
  /** Shorter than the leader's request timeout. */
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(2);

  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  private record Taken(long lastIndex, int bytes) {}

  private final RaftServer server;
  private final long maxBytes;
  private final Queue<Taken> unapplied =
      new PriorityQueue<>(Comparator.comparingLong(Taken::lastIndex));
  private long bytes;

  ApplyBacklog(RaftServer server, long maxBytes) {
    this.server = server;
    this.maxBytes = maxBytes;
  }

  /**
   * Blocks the thread of the leader's stream until the backlog can take the request's entries.
   *
   * @throws IOException on timeout; the leader then resends them
   */
  void awaitCapacity(AppendEntriesRequestProto request) throws IOException {
    RaftServer.Division own = AppendOrder.division(server, request);
    Taken taken =
        new Taken(
            request.getEntries(request.getEntriesCount() - 1).getIndex(),
            request.getSerializedSize());
    long begin = Time.SYSTEM.nanoTime();
    while (own.getInfo().isAlive() && !take(taken, own)) {
      if (Time.SYSTEM.nanoTime() - begin > TIMEOUT_NANOS) {
        throw new ServerNotReadyException("too many entries are waiting to be applied");
      }
      LockSupport.parkNanos(POLL_NANOS);
    }
  }

  private synchronized boolean take(Taken taken, RaftServer.Division own) {
    long applied = own.getInfo().getLastAppliedIndex();
    while (!unapplied.isEmpty() && unapplied.peek().lastIndex() <= applied) {
      bytes -= unapplied.remove().bytes();
    }
    // Once all committed entries are applied, only new entries allow progress.
    if (bytes > maxBytes && applied < own.getRaftLog().getLastCommittedIndex()) {
      return false;
    }
    unapplied.add(taken);
    bytes += taken.bytes();
    return true;
  }
}
