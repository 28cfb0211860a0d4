package io.varve.node.raft;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.exceptions.ServerNotReadyException;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;

/**
 * Lets a follower take entries only if they continue those that it is writing. Others, sent again
 * or by another leader, wait until everything before them is written.
 *
 * <p>Ratis tells entries that it is writing already by the index of the first. It would confirm
 * what follows the same first entry although it never received it, or received it from a leader
 * that was replaced, and could apply the latter. Thread-safe.
 */
final class AppendOrder {

  /** The part of a Raft server that writes what its leader sends. */
  @FunctionalInterface
  interface Follower {
    CompletableFuture<AppendEntriesReplyProto> append(AppendEntriesRequestProto request)
        throws IOException;
  }

  private record Turn(
      AppendEntriesRequestProto request, CompletableFuture<AppendEntriesReplyProto> reply) {}

  private final Follower follower;
  private final long maxWaitingBytes;

  private final Queue<Turn> waiting = new ArrayDeque<>();
  private long waitingBytes;

  /** How many requests were handed over and are not answered. */
  private int underWay;

  /** Whether a thread is handing over what waits; the others leave it to that one. */
  private boolean handingOver;

  private long leaderTerm;
  private long nextIndex;

  /**
   * @param maxWaitingBytes a request that would make more wait is refused; one may always wait
   */
  AppendOrder(Follower follower, long maxWaitingBytes) {
    this.follower = follower;
    this.maxWaitingBytes = maxWaitingBytes;
  }

  /**
   * A server that keeps this order, and takes only what the guard lets pass and the backlog has
   * room for.
   */
  static RaftServer keptBy(
      RaftServer server, CommitGuard guard, ApplyBacklog backlog, long maxWaitingBytes) {
    Follower guarded =
        request -> {
          guard.check(request);
          RatisInternals.detachListenerTimer(division(server, request));
          return server.appendEntriesAsync(request);
        };
    AppendOrder order = new AppendOrder(guarded, maxWaitingBytes);
    Follower paced =
        request -> {
          if (request.getEntriesCount() > 0) {
            backlog.awaitRoom(request);
          }
          return order.append(request);
        };
    return RatisInternals.interceptAppends(server, paced);
  }

  /** The part of a server that a request is for. */
  static RaftServer.Division division(RaftServer server, AppendEntriesRequestProto request)
      throws IOException {
    return server.getDivision(
        RaftGroupId.valueOf(request.getServerRequest().getRaftGroupId().getId()));
  }

  CompletableFuture<AppendEntriesReplyProto> append(AppendEntriesRequestProto request)
      throws IOException {
    if (request.getEntriesCount() == 0) {
      return follower.append(request);
    }
    Turn turn = new Turn(request, new CompletableFuture<>());
    synchronized (this) {
      if (!waiting.isEmpty() && waitingBytes + request.getSerializedSize() > maxWaitingBytes) {
        throw new ServerNotReadyException("too many entries wait for the disk");
      }
      waitingBytes += request.getSerializedSize();
      waiting.add(turn);
    }
    handOver();
    return turn.reply;
  }

  private void handOver() {
    for (Turn turn = next(true); turn != null; turn = next(false)) {
      CompletableFuture<AppendEntriesReplyProto> written;
      try {
        written = follower.append(turn.request);
      } catch (IOException | RuntimeException e) {
        written = CompletableFuture.failedFuture(e);
      }
      CompletableFuture<AppendEntriesReplyProto> reply = turn.reply;
      var unused =
          written.whenComplete(
              (answer, e) -> {
                if (e == null) {
                  reply.complete(answer);
                } else {
                  reply.completeExceptionally(e);
                }
                synchronized (this) {
                  underWay--;
                }
                handOver();
              });
    }
  }

  /** The next request to hand over, if it may be, and if no other thread is at it. */
  private synchronized @Nullable Turn next(boolean begins) {
    if (begins && handingOver) {
      return null;
    }
    Turn turn = waiting.peek();
    handingOver = turn != null && (underWay == 0 || continues(turn.request));
    if (!handingOver) {
      return null;
    }
    waiting.remove();
    waitingBytes -= turn.request.getSerializedSize();
    underWay++;
    leaderTerm = turn.request.getLeaderTerm();
    nextIndex = turn.request.getEntries(turn.request.getEntriesCount() - 1).getIndex() + 1;
    return turn;
  }

  private boolean continues(AppendEntriesRequestProto request) {
    return request.getLeaderTerm() == leaderTerm && request.getEntries(0).getIndex() == nextIndex;
  }
}
