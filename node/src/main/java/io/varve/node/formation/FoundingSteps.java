package io.varve.node.formation;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.varve.node.config.ClusterConfig;
import io.varve.node.config.MemberConfig;
import io.varve.node.disk.NodeIdentity;
import io.varve.node.disk.NodeIdentity.Stage;
import io.varve.node.membership.FormatLevels;
import io.varve.node.membership.PeerCalls;
import io.varve.node.membership.Peers.PeerException;
import io.varve.node.membership.SharedSettings;
import io.varve.proto.peer.v1.FoundRequest;
import io.varve.proto.peer.v1.ProbeResponse;
import io.varve.proto.replicated.v1.Founding;
import io.varve.proto.v1.MemberRole;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Founds (bootstraps) a cluster. Once all members have reported empty disks, the one with the
 * lowest id starts the founding and notifies the others. An empty node votes only as part of a
 * founding, so two nodes that lost their disks cannot overwrite the third one's history.
 */
final class FoundingSteps {

  private static final Logger LOG = LoggerFactory.getLogger(Formation.class);
  private static final Duration PROBE_DEADLINE = Duration.ofSeconds(1);
  private static final Duration DEADLINE = Duration.ofSeconds(15);

  private final ClusterConfig config;
  private final PeerCalls peers;
  private final LocalNodeState own;
  private final SharedSettings settings;
  private final FormationState progress;
  private final Random random;

  FoundingSteps(
      ClusterConfig config,
      PeerCalls peers,
      LocalNodeState own,
      SharedSettings settings,
      FormationState progress,
      Random random) {
    this.config = config;
    this.peers = peers;
    this.own = own;
    this.settings = settings;
    this.progress = progress;
    this.random = random;
  }

  /**
   * Starts a founding if this node is the founder and all members are ready.
   *
   * @param answers the probe responses, by member id
   * @return whether the founding has started
   */
  boolean beginIfDue(Map<String, ProbeResponse> answers) {
    if (!config.founds()
        || config.joinsLaterMembers()
        || !config.founder().equals(config.nodeId())
        || answers.size() != config.others().size()
        || !answers.values().stream().allMatch(ProbeResponse::getEmpty)
        // Others would refuse the founding, and its members cannot be changed once it has begun.
        || !settings.sameMembers(answers.values())) {
      return false;
    }
    UUID clusterId = randomId();
    Founding founding =
        Founding.newBuilder()
            .setLogIdentity(NodeIdentity.bytes(randomId()))
            .setLog(config.founding().log())
            .setDedupWindow(config.founding().dedupWindow())
            .setScopeStepLimit(config.founding().scopeStepLimit())
            .setFormatLevel(formatLevel(answers.values()))
            .build();
    progress.become(null, identity(clusterId, config.memberIds(), founding));
    LOG.info("founding cluster {} with voters {}", clusterId, config.memberIds());
    return true;
  }

  /** The highest format level that all founding members support. */
  private int formatLevel(Collection<ProbeResponse> answers) {
    return answers.stream()
        .mapToInt(ProbeResponse::getFormatLevel)
        .reduce(FormatLevels.known(config), Math::min);
  }

  private UUID randomId() {
    return new UUID(random.nextLong(), random.nextLong());
  }

  private NodeIdentity identity(UUID clusterId, List<String> voters, Founding founding) {
    return new NodeIdentity(
        config.nodeId(), clusterId, Stage.FOUNDING, voters, Optional.of(founding));
  }

  /**
   * Notifies the others if this node is the founder, then formats the log and becomes a voter.
   *
   * @return false if a member has yet to be notified
   */
  boolean takePart(NodeIdentity now) {
    if (config.founder().equals(config.nodeId()) && !peersConfirmFounding(now)) {
      return false;
    }
    own.format(now);
    progress.become(now, now.at(Stage.VOTER));
    return true;
  }

  /**
   * Notifies the other members, but only before the first election. After it, an empty member may
   * have voted and lost its disk, and a second vote could lose acknowledged events. Such a member
   * joins through the leader instead.
   *
   * @return whether all were notified, or a majority is already running
   */
  private boolean peersConfirmFounding(NodeIdentity now) {
    Map<String, ProbeResponse> answers = peers.probe(PROBE_DEADLINE);
    List<ProbeResponse> responses =
        answers.values().stream()
            .filter(answer -> answer.getClusterId().equals(now.clusterIdBytes()))
            .toList();
    if (responses.stream().anyMatch(answer -> answer.getTerm() > 0)) {
      return true;
    }
    if (responses.stream().anyMatch(answer -> answer.getRole() == MemberRole.MEMBER_ROLE_WAITING)) {
      // That member's Raft server is not running yet, so its term is unknown.
      return false;
    }
    for (MemberConfig member : config.others()) {
      if (!answers.containsKey(member.id())) {
        progress.report(member.id() + " has not completed the bootstrap: it does not answer");
        return false;
      }
    }
    FoundRequest request =
        FoundRequest.newBuilder()
            .setClusterId(now.clusterIdBytes())
            .addAllVoters(now.voters())
            .setFounding(now.founding().orElseThrow())
            .setFrom(config.nodeId())
            .build();
    for (MemberConfig member : config.others()) {
      try {
        peers.found(member.id(), request, DEADLINE);
      } catch (PeerException e) {
        progress.report(member.id() + " has not completed the bootstrap: " + e.getMessage());
        return false;
      }
    }
    return true;
  }

  /** Handles the founder's request. The new identity is durable on return. */
  void onFoundRequest(FoundRequest request) {
    UUID clusterId = NodeIdentity.uuid(request.getClusterId());
    synchronized (progress) {
      Optional<NodeIdentity> now = progress.identity();
      if (now.isPresent()) {
        if (now.get().clusterId().equals(clusterId)) {
          return;
        }
        throw refused(config.nodeId() + " belongs to cluster " + now.get().clusterId());
      }
      if (!config.founds() || !request.getFrom().equals(config.founder())) {
        throw refused(
            "the founder is "
                + (config.founds()
                    ? config.founder()
                    : "nobody (this node is configured to join a cluster)")
                + ", not "
                + request.getFrom());
      }
      if (!request.getVotersList().equals(config.memberIds())) {
        throw refused(
            "the members configured here are "
                + config.memberIds()
                + ", but the founder's are "
                + request.getVotersList());
      }
      progress.become(null, identity(clusterId, request.getVotersList(), request.getFounding()));
    }
    LOG.info("taking part in the founding of cluster {}", clusterId);
  }

  private static StatusRuntimeException refused(String why) {
    return Status.FAILED_PRECONDITION.withDescription(why).asRuntimeException();
  }
}
