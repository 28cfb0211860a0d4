package io.varve.node.formation;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.varve.node.config.ClusterConfig;
import io.varve.node.disk.NodeIdentity;
import io.varve.node.disk.NodeIdentity.Stage;
import io.varve.node.membership.FormatLevels;
import io.varve.node.membership.LocalRaftServer;
import io.varve.node.membership.Membership;
import io.varve.node.membership.PeerCalls;
import io.varve.node.membership.Peers.PeerException;
import io.varve.node.membership.Waits;
import io.varve.proto.peer.v1.JoinRequest;
import io.varve.proto.peer.v1.JoinResponse;
import io.varve.proto.peer.v1.ProbeResponse;
import io.varve.proto.peer.v1.PromoteRequest;
import io.varve.proto.v1.MemberRole;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Joins an existing cluster as a new node or after a lost disk. The leader drops the node's old
 * membership, adds it as a listener (learner), and promotes it once it has all entries that were
 * acknowledged before its request.
 */
public final class JoiningSteps {

  private static final Logger LOG = LoggerFactory.getLogger(Formation.class);
  private static final Duration PROBE_DEADLINE = Duration.ofSeconds(1);
  private static final Duration STEP_DEADLINE = Duration.ofSeconds(15);
  private static final long POLL_MILLIS = 20;

  private final ClusterConfig config;
  private final PeerCalls peers;
  private final FormationState progress;
  private final Waits waits;
  private final BooleanSupplier closed;

  JoiningSteps(
      ClusterConfig config,
      PeerCalls peers,
      FormationState progress,
      Waits waits,
      BooleanSupplier closed) {
    this.closed = closed;
    this.config = config;
    this.peers = peers;
    this.progress = progress;
    this.waits = waits;
  }

  /**
   * Asks the leader to drop this node's old membership, so that it can rejoin empty.
   *
   * @return whether this node is now {@link Stage#JOINING}
   */
  boolean beForgotten(UUID clusterId, Map<String, ProbeResponse> answers) {
    Optional<String> leader = leaderOf(answers, NodeIdentity.bytes(clusterId));
    if (leader.isEmpty()) {
      // During a bootstrap, the founder has a cluster before it has called the other members.
      boolean bootstrapping =
          progress.identity().isEmpty()
              && answers.values().stream().allMatch(answer -> answer.getTerm() == 0);
      progress.report(
          bootstrapping ? Level.INFO : Level.WARN,
          "waiting for a leader of cluster " + clusterId + " to admit this node");
      return false;
    }
    try {
      peers.join(leader.get(), request(clusterId, true), STEP_DEADLINE);
    } catch (PeerException e) {
      report(leader.get() + " cannot admit this node yet", e);
      return false;
    }
    NodeIdentity before = progress.identity().orElse(null);
    if (before != null && !before.clusterId().equals(clusterId)) {
      return false;
    }
    progress.become(
        before,
        new NodeIdentity(config.nodeId(), clusterId, Stage.JOINING, List.of(), Optional.empty()));
    LOG.info("cluster {} has admitted this node; it joins as a listener", clusterId);
    return true;
  }

  private JoinRequest request(UUID clusterId, boolean diskEmpty) {
    return JoinRequest.newBuilder()
        .setNodeId(config.nodeId())
        .setClusterId(NodeIdentity.bytes(clusterId))
        .setPeerAddress(config.self().peerAddress())
        .setClientAddress(config.self().clientAddress())
        .setDiskEmpty(diskEmpty)
        .setFormatLevel(FormatLevels.known(config))
        .build();
  }

  /** The peer that claims leadership in the highest term; all that a non-member can go by. */
  public static Optional<String> leaderOf(
      Map<String, ProbeResponse> answers, ByteString clusterId) {
    return answers.values().stream()
        .filter(answer -> answer.getClusterId().equals(clusterId))
        .filter(answer -> answer.getRole() == MemberRole.MEMBER_ROLE_LEADER)
        .max((a, b) -> Long.compare(a.getTerm(), b.getTerm()))
        .map(ProbeResponse::getNodeId);
  }

  /**
   * Joins as a listener, catches up, and requests promotion.
   *
   * @return whether this node is now a voter
   */
  boolean winVote(LocalRaftServer started, NodeIdentity now) throws InterruptedException {
    if (started.leads()) {
      // The reply to the promotion was lost, and this node has since been elected.
      return vote(now);
    }
    Optional<String> leader = leaderOf(peers.probe(PROBE_DEADLINE), now.clusterIdBytes());
    if (leader.isEmpty()) {
      return false;
    }
    try {
      JoinResponse joined =
          peers.join(leader.get(), request(now.clusterId(), false), STEP_DEADLINE);
      while (!closed.getAsBoolean()
          && started.isWell()
          && started.appliedIndex() < joined.getReadIndex()) {
        waits.pause(POLL_MILLIS);
      }
      if (closed.getAsBoolean() || !started.isWell()) {
        return false;
      }
      peers.promote(
          leader.get(),
          PromoteRequest.newBuilder()
              .setNodeId(config.nodeId())
              .setAppliedIndex(started.appliedIndex())
              .build(),
          STEP_DEADLINE);
    } catch (PeerException e) {
      report("catching up", e);
      return false;
    }
    return vote(now);
  }

  private void report(String step, PeerException failure) {
    if (Membership.IN_PROGRESS.equals(Status.fromThrowable(failure).getDescription())) {
      progress.report(Level.INFO, step + ": " + Membership.IN_PROGRESS);
    } else {
      progress.report(step + ": " + failure.getMessage());
    }
  }

  private boolean vote(NodeIdentity now) {
    progress.become(now, now.at(Stage.VOTER));
    LOG.info("caught up; this node votes");
    return true;
  }
}
