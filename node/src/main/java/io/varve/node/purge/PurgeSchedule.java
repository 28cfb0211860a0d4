package io.varve.node.purge;

import io.varve.node.cluster.ClusterNode;
import io.varve.node.leader.LeaderContext;
import io.varve.proto.features.Capability;
import io.varve.proto.peer.v1.ProbeResponse;
import io.varve.proto.replicated.v1.AppendBatch;
import io.varve.proto.replicated.v1.Command;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Decides when a purge is requested, and when it is this member's turn. Thread-safe. */
final class PurgeSchedule {
  /** Erasures are batched for this long, because each purge rewrites whole tables. */
  private static final Duration DELAY = Duration.ofHours(12);

  /** All turns start within this time, so a member that cannot finish only delays the others. */
  private static final Duration TURNS = Duration.ofHours(6);

  private final ClusterNode cluster;
  private final String nodeId;
  private final LeaderContext leader;
  private final PurgeRecords ledger;

  PurgeSchedule(ClusterNode cluster, String nodeId, LeaderContext leader) {
    this.cluster = cluster;
    this.nodeId = nodeId;
    this.leader = leader;
    this.ledger = new PurgeRecords(cluster.reader());
  }

  /** On the leader: requests a purge that is due, or writes the entry that a snapshot needs. */
  void lead(boolean needsEntry) {
    if (!leader.leads()) {
      return;
    }
    long asked = ledger.lastRequest().position();
    if (ledger.newestErasure() > asked
        && Capability.ERASURE.isIn(cluster.reader().formatLevel())
        && ledger
            .firstErasureAfter(asked)
            .filter(at -> at.plus(DELAY).isBefore(leader.now()))
            .isPresent()) {
      leader.append(PurgeRecords.request(true));
    } else if (needsEntry
        || cluster.lastAnswers().values().stream()
            .anyMatch(peer -> peer.getPurge().getNeedsEntry())) {
      leader.replicate(
          Command.newBuilder().setAppendBatch(AppendBatch.getDefaultInstance()),
          Capability.APPENDS);
    }
  }

  /** Why this member does not purge the erasures after {@code done} yet; empty if it does now. */
  Optional<String> whyNotYet(long done) {
    PurgeRecords.Request request = ledger.lastRequest();
    if (request.position() <= done) {
      return Optional.of("it starts within a day, or on request");
    }
    List<String> before = predecessors();
    Duration maxWait =
        TURNS.multipliedBy(before.size()).dividedBy(cluster.members().otherIds().size() + 1L);
    if (!request.automatic() || request.recorded().plus(maxWait).isBefore(leader.now())) {
      return Optional.empty();
    }
    long target = Math.min(request.position(), ledger.newestErasure());
    Map<String, ProbeResponse> answers = cluster.lastAnswers();
    return before.stream()
        .filter(id -> answers.containsKey(id) && answers.get(id).getPurge().getUpTo() < target)
        .findFirst()
        .map(id -> "it is waiting for its turn, after " + id);
  }

  /** The members whose turns come before this one's. */
  List<String> predecessors() {
    return cluster.members().otherIds().stream()
        .filter(id -> id.compareTo(nodeId) < 0)
        .sorted()
        .toList();
  }
}
