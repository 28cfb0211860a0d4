package io.varve.node.raft;

import java.io.IOException;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.statemachine.SnapshotInfo;

/**
 * Keeps a follower from dropping entries that it knows as committed. Raft never asks for that,
 * unless a majority has forgotten them: a disk was put back to an earlier state. Ratis would drop
 * them without a word after a restart, as it does not remember what was committed. Thread-safe.
 */
final class CommitGuard {
  private final RaftServer server;
  private final MemberDisk disk;

  CommitGuard(RaftServer server, MemberDisk disk) {
    this.server = server;
    this.disk = disk;
  }

  /**
   * Lets a leader's request pass, or tells the disk that this node has diverged.
   *
   * @throws IOException if the request contradicts a committed entry, or an earlier one did
   */
  void check(AppendEntriesRequestProto request) throws IOException {
    if (!disk.hasDiverged()) {
      Optional<String> contradiction = contradiction(request);
      if (contradiction.isEmpty()) {
        return;
      }
      disk.onDiverged(contradiction.get());
    }
    throw new IOException(server.getId() + " has committed entries that its leader lacks");
  }

  private Optional<String> contradiction(AppendEntriesRequestProto request) throws IOException {
    RaftServer.Division own = AppendOrder.division(server, request);
    // The leader of an earlier term may lack what was committed later; Ratis turns it away.
    if (!own.getInfo().isAlive() || request.getLeaderTerm() < own.getInfo().getCurrentTerm()) {
      return Optional.empty();
    }
    long committed = Math.max(disk.committedIndex(), own.getRaftLog().getLastCommittedIndex());
    Stream<TermIndex> previous =
        request.hasPreviousLog()
            ? Stream.of(TermIndex.valueOf(request.getPreviousLog()))
            : Stream.empty();
    return Stream.concat(previous, request.getEntriesList().stream().map(TermIndex::valueOf))
        .filter(theirs -> theirs.getIndex() <= committed && differs(own, theirs))
        .findFirst()
        .map(
            theirs ->
                "the leader %s has another entry at Raft index %d, where this node knew entries up to index %d as committed"
                    .formatted(
                        request.getServerRequest().getRequestorId().toStringUtf8(),
                        theirs.getIndex(),
                        committed));
  }

  private static boolean differs(RaftServer.Division own, TermIndex theirs) {
    RaftLog log = own.getRaftLog();
    TermIndex entry = log.getTermIndex(theirs.getIndex());
    if (entry != null) {
      return entry.getTerm() != theirs.getTerm();
    }
    // Terms only grow along a log: no entry within a snapshot has a later one than its last.
    SnapshotInfo snapshot = own.getStateMachine().getLatestSnapshot();
    return snapshot != null
        && theirs.getIndex() <= snapshot.getIndex()
        && theirs.getTerm() > snapshot.getTerm();
  }
}
