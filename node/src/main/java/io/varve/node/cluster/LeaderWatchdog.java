package io.varve.node.cluster;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.varve.node.cluster.HandoverPolicy.Follower;
import io.varve.node.cluster.HandoverPolicy.Handover;
import io.varve.node.membership.Members;
import io.varve.node.membership.Peers;
import io.varve.node.raft.RaftMember;
import io.varve.proto.peer.v1.ProbeResponse;
import io.varve.proto.peer.v1.Speed;
import io.varve.proto.v1.MemberRole;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Estimates how fast this node would commit, for its peers, and applies the {@link HandoverPolicy}
 * while it leads. It never touches the disk, which may hang. One thread checks; any may ask.
 */
final class LeaderWatchdog {
  private static final Logger LOG = LoggerFactory.getLogger(LeaderWatchdog.class);

  /**
   * Assumed for a follower that replicates but reports no delay: it runs a release before 0.6, or
   * the leader's network is too slow for probes.
   */
  private static final Duration UNKNOWN_DELAY = Duration.ofMillis(250);

  /** A follower that has not replied to Raft for this long cannot take over. */
  private static final Duration MAX_SILENCE = Duration.ofSeconds(3);

  private final String nodeId;
  private final Peers peers;

  /** Each peer's last reported delay, which outlasts the probes that a sick network loses. */
  private final Cache<String, Duration> delays =
      CacheBuilder.newBuilder().expireAfterWrite(Duration.ofSeconds(15)).build();

  private @Nullable HandoverPolicy policy;
  private volatile BooleanSupplier pipelineBlocked = () -> false;
  private volatile Speed speed = Speed.getDefaultInstance();

  LeaderWatchdog(String nodeId, Peers peers) {
    this.nodeId = nodeId;
    this.peers = peers;
  }

  void watchPipeline(BooleanSupplier blocked) {
    pipelineBlocked = blocked;
  }

  /** What this node reports to its peers. */
  Speed speed() {
    return speed;
  }

  /** Runs one check, with the responses to a probe that has just ended. */
  void check(RaftMember member, Map<String, ProbeResponse> answers) {
    Optional<Duration> delay = member.sampleDelays(pipelineBlocked.getAsBoolean());
    List<String> voters = member.configuration().voters();
    int majority = voters.size() / 2 + 1;
    Speed.Builder report = speed.toBuilder();
    report.setDelayMillis(member.delays().local().plus(roundTrip(voters, answers)).toMillis());
    answers.forEach(
        (id, answer) -> {
          if (answer.hasSpeed()) {
            delays.put(id, Duration.ofMillis(answer.getSpeed().getDelayMillis()));
          }
        });
    long term = member.term();
    Optional<Handover> handover = Optional.empty();
    if (member.role() == MemberRole.MEMBER_ROLE_LEADER) {
      if (policy == null || term != speed.getLeaderTerm()) {
        policy = new HandoverPolicy(System::nanoTime, lastHandovers(answers));
      }
      handover =
          policy.check(delay, member.appliedIndex(), majority, followers(member, voters, answers));
      report.setLeaderTerm(term).setHandovers(policy.handovers());
    }
    // Before the handover, so that the successor sees the new count.
    speed = report.build();
    if (handover.isPresent()) {
      Optional<String> successor = handover.get().successor();
      LOG.warn(
          "entries take {} ms to commit under this leader, and would take about {} ms under"
              + " another: {}",
          delay.orElseThrow().toMillis(),
          handover.get().followersDelay().toMillis(),
          successor.map(id -> "handing leadership over to " + id).orElse("stepping down"));
      member.resign(successor);
    }
  }

  /** The time to hear from enough voters for a majority with this node. */
  private Duration roundTrip(List<String> voters, Map<String, ProbeResponse> answers) {
    return Stream.concat(
            Stream.of(Duration.ZERO),
            voters.stream()
                .filter(answers::containsKey)
                .flatMap(id -> peers.roundTrip(id).stream()))
        .sorted()
        .skip(voters.size() / 2)
        .findFirst()
        .orElse(ClusterWatch.PROBE_DEADLINE);
  }

  /** The count of the most recent leader that this node knows of. */
  private int lastHandovers(Map<String, ProbeResponse> answers) {
    return Stream.concat(Stream.of(speed), answers.values().stream().map(ProbeResponse::getSpeed))
        .max(Comparator.comparingLong(Speed::getLeaderTerm))
        .orElseThrow()
        .getHandovers();
  }

  private List<Follower> followers(
      RaftMember leader, List<String> voters, Map<String, ProbeResponse> answers) {
    return leader
        .links(voters.stream().filter(id -> !id.equals(nodeId)).toList())
        .entrySet()
        .stream()
        .filter(link -> link.getValue().getSilentMillis() < MAX_SILENCE.toMillis())
        .flatMap(link -> follower(link.getKey(), answers.get(link.getKey())).stream())
        .toList();
  }

  private Optional<Follower> follower(String id, @Nullable ProbeResponse answer) {
    Duration delay = Objects.requireNonNullElse(delays.getIfPresent(id), UNKNOWN_DELAY);
    if (answer == null) {
      return Optional.of(new Follower(id, delay, OptionalLong.empty()));
    }
    return Members.votes(answer) && !answer.getDiskFull()
        ? Optional.of(new Follower(id, delay, OptionalLong.of(answer.getAppliedIndex())))
        : Optional.empty();
  }
}
