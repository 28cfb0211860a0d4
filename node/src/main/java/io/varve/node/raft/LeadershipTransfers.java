package io.varve.node.raft;

import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Gives up a member's leadership, without waiting for the result. Thread-safe. */
final class LeadershipTransfers {
  private static final Logger LOG = LoggerFactory.getLogger(LeadershipTransfers.class);

  private final RaftServer.Division division;
  private final PendingEntries callIds;

  LeadershipTransfers(RaftServer.Division division, PendingEntries callIds) {
    this.division = division;
    this.callIds = callIds;
  }

  /** Tries a transfer. The member remains the leader if it fails. */
  void transfer(String successor) {
    var _ = request(RaftPeerId.valueOf(successor));
  }

  /**
   * Tries a transfer, and steps down if there is no successor or it fails. Ratis refuses a transfer
   * before a new leader is ready, and during a membership change.
   */
  void transferOrStepDown(Optional<String> successor) {
    DivisionInfo member = division.getInfo();
    long term = member.getCurrentTerm();
    var _ =
        successor
            .map(id -> request(RaftPeerId.valueOf(id)))
            .orElse(CompletableFuture.completedFuture(null))
            .thenRunAsync(() -> {
              if (member.isLeader() && member.getCurrentTerm() == term) {
                var unusedReply = request(null);
              }
            });
  }

  /** Without a successor, Ratis steps down. Logs a failure, and then completes normally. */
  private CompletableFuture<Void> request(@Nullable RaftPeerId successor) {
    CompletableFuture<RaftClientReply> reply;
    try {
      reply =
          division
              .getRaftServer()
              .transferLeadershipAsync(
                  new TransferLeadershipRequest(
                      callIds.clientId(),
                      division.getId(),
                      division.getMemberId().getGroupId(),
                      callIds.nextCallId(),
                      successor,
                      division.properties().maxRpcTimeout().toLong(TimeUnit.MILLISECONDS)));
    } catch (IOException e) {
      reply = CompletableFuture.failedFuture(e);
    }
    return reply
        .handle((result, failure) -> failure == null ? result.getException() : failure)
        .thenAccept(failure -> {
          // A member whose disk hangs does not learn that the transfer has succeeded.
          if (failure != null && division.getInfo().isLeader()) {
            LOG.warn(
                "cannot {}: {}",
                successor == null ? "step down" : "transfer leadership to " + successor,
                failure.getMessage());
          }
        });
  }
}
