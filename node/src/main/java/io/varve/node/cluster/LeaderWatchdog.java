package io.varve.node.cluster;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.common.collect.Comparators;
import io.varve.node.cluster.HandoverPolicy.Follower;
import io.varve.node.cluster.HandoverPolicy.Handover;
import io.varve.node.disk.ReadProbe;
import io.varve.node.membership.Members;
import io.varve.node.membership.PeerClocks;
import io.varve.node.raft.RaftMember;
import io.varve.node.scheduling.Time;
import io.varve.proto.peer.v1.ProbeResponse;
import io.varve.proto.peer.v1.Speed;
import io.varve.proto.v1.MemberLink;
import io.varve.proto.v1.MemberRole;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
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

  /** Assumed for a follower that replicates, if the network is too slow for its probes. */
  private static final Duration UNKNOWN_DELAY = Duration.ofMillis(250);

  /** A follower that has not replied to Raft for this long cannot take over. */
  private static final long MAX_SILENCE_MILLIS = 3_000;

  /** From this time to write and apply an entry, a node leaves elections to faster ones. */
  private static final Duration SLOW = Duration.ofMillis(400);

  private final Members members;
  private final PeerClocks clocks;
  private final ReadProbe reads;

  /** Each peer's last reported delay, which outlasts the probes that a sick network loses. */
  private final Cache<String, Duration> delays =
      CacheBuilder.newBuilder().expireAfterWrite(Duration.ofSeconds(15)).build();

  private @Nullable HandoverPolicy policy;
  private volatile BooleanSupplier pipelineBlocked = () -> false;
  private volatile Speed speed = Speed.getDefaultInstance();

  LeaderWatchdog(Members members, PeerClocks clocks, ReadProbe reads) {
    this.members = members;
    this.clocks = clocks;
    this.reads = reads;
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
    answers.forEach(
        (id, peer) -> delays.put(id, Duration.ofMillis(peer.getSpeed().getDelayMillis())));
    List<String> voters = member.configuration().voters();
    Duration current =
        majorityRoundTrip(
            voters, id -> clocks.roundTrip(id).filter(time -> answers.containsKey(id)));
    // Counts voters that are down, because a restarted leader returns.
    Duration shortest = majorityRoundTrip(voters, clocks::shortestRoundTrip);
    Optional<Duration> delay =
        member.sampleDelays(pipelineBlocked.getAsBoolean(), bestRoundTrip(shortest, answers));
    Duration local = member.delays().local().plus(reads.longestDelay());
    speed =
        speed.toBuilder()
            .setDelayMillis(local.plus(current).toMillis())
            .setRoundTripMillis(shortest.toMillis())
            .setLeaderProbeMillis(leaderProbeTime(member, answers).toMillis())
            .build();
    member.setRoundTrip(shortest);
    member.setSlow(local.compareTo(SLOW) >= 0 && hasFasterFollower(answers, local));
    if (member.role() == MemberRole.MEMBER_ROLE_LEADER) {
      // Probes also run on an idle leader, whose quick checks must not dilute those under load.
      Stream<Duration> slowProbes =
          Stream.of(timeToReachLeader(answers), reads.delay())
              .filter(time -> time.compareTo(HandoverPolicy.MIN_DELAY) >= 0);
      Optional<Duration> longest =
          Stream.concat(delay.stream(), slowProbes).max(Comparator.naturalOrder());
      checkLeader(member, longest, voters, answers);
    }
  }

  /** The shortest round trip that any voter has to a majority. A starting one reports none. */
  static Duration bestRoundTrip(Duration own, Map<String, ProbeResponse> answers) {
    return answers.values().stream()
        .filter(peer -> Members.votes(peer) && peer.getSpeed().hasRoundTripMillis())
        .map(peer -> Duration.ofMillis(peer.getSpeed().getRoundTripMillis()))
        .reduce(own, Comparators::min);
  }

  private Duration leaderProbeTime(RaftMember member, Map<String, ProbeResponse> answers) {
    return member
        .leader()
        .filter(members.otherIds()::contains)
        .flatMap(
            id -> answers.containsKey(id) ? clocks.roundTrip(id) : Optional.of(HandoverPolicy.HUNG))
        .orElse(Duration.ZERO);
  }

  /**
   * How long requests take to reach this leader, at best. It cannot time that itself: they wait
   * while its process is paused or its client port is blocked.
   */
  private static Duration timeToReachLeader(Map<String, ProbeResponse> answers) {
    return answers.values().stream()
        .filter(Members::votes)
        .map(peer -> Duration.ofMillis(peer.getSpeed().getLeaderProbeMillis()))
        .min(Comparator.naturalOrder())
        .orElse(Duration.ZERO);
  }

  private boolean hasFasterFollower(Map<String, ProbeResponse> answers, Duration local) {
    Duration limit = local.dividedBy(HandoverPolicy.RATIO);
    return answers.values().stream()
        .filter(peer -> Members.votes(peer) && peer.getRole() != MemberRole.MEMBER_ROLE_LEADER)
        .anyMatch(peer -> delayOf(peer.getNodeId()).compareTo(limit) < 0);
  }

  private void checkLeader(
      RaftMember leader,
      Optional<Duration> delay,
      List<String> voters,
      Map<String, ProbeResponse> answers) {
    long term = leader.term();
    if (policy == null || term != speed.getLeaderTerm()) {
      policy = new HandoverPolicy(Time.SYSTEM, lastHandovers(answers));
    }
    Map<String, MemberLink> links = leader.links(members.otherIds());
    List<Follower> followers =
        voters.stream()
            .filter(id -> isInContact(links.get(id)))
            .flatMap(id -> follower(id, answers.get(id)).stream())
            .toList();
    boolean sendsSnapshot = links.values().stream().anyMatch(link -> link.getRefillBytes() > 0);
    Optional<Handover> handover =
        policy.check(delay, leader.appliedIndex(), voters.size() / 2 + 1, followers, sendsSnapshot);
    // Before the handover, so that the successor sees the new count.
    speed = speed.toBuilder().setLeaderTerm(term).setHandovers(policy.handovers()).build();
    handover.ifPresent(decided -> resign(leader, decided));
  }

  private static void resign(RaftMember leader, Handover handover) {
    LOG.warn(
        "requests take {} ms under this leader, and would take about {} ms under another: {}",
        handover.delay().toMillis(),
        handover.followersDelay().toMillis(),
        handover.successor().map(id -> "handing leadership over to " + id).orElse("stepping down"));
    leader.resign(handover.successor());
  }

  /** The time to get responses from enough voters for a majority with this node. */
  private static Duration majorityRoundTrip(
      List<String> voters, Function<String, Optional<Duration>> roundTrip) {
    return Stream.concat(
            Stream.of(Duration.ZERO), voters.stream().flatMap(id -> roundTrip.apply(id).stream()))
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

  private static boolean isInContact(@Nullable MemberLink link) {
    return link != null && link.getSilentMillis() < MAX_SILENCE_MILLIS;
  }

  private Duration delayOf(String id) {
    return Objects.requireNonNullElse(delays.getIfPresent(id), UNKNOWN_DELAY);
  }

  private Optional<Follower> follower(String id, @Nullable ProbeResponse answer) {
    Duration delay = delayOf(id);
    if (answer == null) {
      return Optional.of(new Follower(id, delay, OptionalLong.empty()));
    }
    return Members.canLead(answer)
        ? Optional.of(new Follower(id, delay, OptionalLong.of(answer.getAppliedIndex())))
        : Optional.empty();
  }
}
