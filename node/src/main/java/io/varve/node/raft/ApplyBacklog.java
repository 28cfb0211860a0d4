package io.varve.node.raft;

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
 * Keeps a follower from taking entries faster than it applies them. Ratis has each in the heap
 * until it is applied, and a link may be faster than a store. Thread-safe.
 */
final class ApplyBacklog {
  /** Less than the leader waits for an answer. */
  private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(2);

  private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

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
   * Blocks the thread of the leader's stream until there is room for a request's entries.
   *
   * @throws IOException if there is none in time; the leader sends them again
   */
  void awaitRoom(AppendEntriesRequestProto request) throws IOException {
    RaftServer.Division own = AppendOrder.division(server, request);
    Taken taken =
        new Taken(
            request.getEntries(request.getEntriesCount() - 1).getIndex(),
            request.getSerializedSize());
    long begin = System.nanoTime();
    while (own.getInfo().isAlive() && !take(taken, own)) {
      if (System.nanoTime() - begin > PATIENCE_NANOS) {
        throw new ServerNotReadyException("too many entries wait to be applied");
      }
      LockSupport.parkNanos(LOOK_NANOS);
    }
  }

  private synchronized boolean take(Taken taken, RaftServer.Division own) {
    long applied = own.getInfo().getLastAppliedIndex();
    while (!unapplied.isEmpty() && unapplied.peek().lastIndex() <= applied) {
      bytes -= unapplied.remove().bytes();
    }
    // With nothing left to apply, only further entries can make it go on.
    if (bytes > maxBytes && applied < own.getRaftLog().getLastCommittedIndex()) {
      return false;
    }
    unapplied.add(taken);
    bytes += taken.bytes();
    return true;
  }
}
