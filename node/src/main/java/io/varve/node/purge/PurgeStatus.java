package io.varve.node.purge;

import io.varve.node.backup.BackupRecords;
import io.varve.node.cluster.ClusterNode;
import io.varve.node.config.MemberConfig;
import io.varve.node.leader.LeaderContext;
import io.varve.node.removal.ErasureRecord;
import io.varve.node.wire.Timestamps;
import io.varve.proto.features.Capability;
import io.varve.proto.peer.v1.ProbeResponse;
import io.varve.proto.peer.v1.PurgeProgress;
import io.varve.proto.v1.GetErasureStatusRequest;
import io.varve.proto.v1.GetErasureStatusResponse;
import io.varve.statemachine.EventCursor;
import java.util.Map;
import java.util.Optional;

/**
 * Reports, on the leader, which members may still hold erased data. Thread-safe; blocks its caller.
 */
public final class PurgeStatus {
  private final ClusterNode cluster;
  private final String nodeId;
  private final LeaderContext leader;
  private final Purge own;
  private final PurgeRecords ledger;

  public PurgeStatus(ClusterNode cluster, String nodeId, LeaderContext leader, Purge own) {
    this.cluster = cluster;
    this.nodeId = nodeId;
    this.leader = leader;
    this.own = own;
    this.ledger = new PurgeRecords(cluster.reader());
  }

  public GetErasureStatusResponse get(GetErasureStatusRequest request) {
    leader.requireLead();
    long newest =
        Capability.ERASURE.isIn(cluster.reader().formatLevel()) ? ledger.newestErasure() : 0;
    if (newest == 0) {
      return GetErasureStatusResponse.getDefaultInstance();
    }
    if (request.getForce() && ledger.newestRequest() < newest) {
      leader.append(PurgeRecords.request(false));
    }
    GetErasureStatusResponse.Builder status =
        GetErasureStatusResponse.newBuilder()
            .setNewest(
                Timestamps.ofMicros(cluster.reader().event(newest).orThrow().recordedMicros()))
            .addAllRemovedMembers(cluster.members().removed())
            .setMayMatchExpired(mayMatchExpired())
            .setBackedUp(BackupRecords.lastHead(cluster.reader()) >= newest);
    Map<String, ProbeResponse> answers = cluster.lastAnswers();
    for (MemberConfig member : cluster.members().refresh().all()) {
      Optional<PurgeProgress> progress =
          member.id().equals(nodeId)
              ? Optional.of(own.progress())
              : Optional.ofNullable(answers.get(member.id())).map(ProbeResponse::getPurge);
      if (progress.map(PurgeProgress::getUpTo).orElse(0L) < newest) {
        status
            .addPendingBuilder()
            .setId(member.id())
            .setReachable(progress.isPresent())
            .setState(
                progress
                    .map(reported ->
                        reported.getState().isEmpty()
                            ? "it has not checked for erasures yet"
                            : reported.getState())
                    .orElse("it does not answer"));
      }
    }
    return status.build();
  }

  private boolean mayMatchExpired() {
    try (EventCursor records =
        ErasureRecord.tagged(cluster.reader(), ErasureRecord.MAY_MATCH_EXPIRED)) {
      return records.next().isPresent();
    }
  }
}
