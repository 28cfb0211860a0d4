package io.varve.node.membership;

import io.varve.proto.peer.v1.ProbeResponse;
import io.varve.proto.peer.v1.Speed;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Chooses the voter that should lead, from probe responses. Prefers one near a majority. */
public final class LeaderPlacement {
  /** Well above what a leader has in flight. */
  public static final int MAX_BACKLOG_ENTRIES = 32;

  /** A typical commit without the network, beside which distances within a region do not matter. */
  private static final long LOCAL_COMMIT_MILLIS = 5;

  private static final int RATIO = 3;

  private LeaderPlacement() {}

  /**
   * The id of the voter that stands at once when the leader's process has died. All of them must
   * come to the same result.
   *
   * @param voters those that report the loss; at least one
   */
  public static String candidate(Collection<ProbeResponse> voters) {
    return voters.stream()
        .max(
            Comparator.comparingLong((ProbeResponse one) -> one.getLeaderLoss().getLastTerm())
                .thenComparingLong(one -> one.getLeaderLoss().getLastIndex())
                .thenComparing(one -> !one.getLeaderLoss().getSlow())
                .thenComparingLong(one -> -one.getLeaderLoss().getRoundTripMillis())
                .thenComparing(ProbeResponse::getNodeId))
        .orElseThrow()
        .getNodeId();
  }

  /** The id of the member that can lead and has applied the most, or of a {@link #nearer} one. */
  public static Optional<String> successor(Stream<ProbeResponse> answers) {
    List<ProbeResponse> eligible = answers.filter(Members::canLead).toList();
    return eligible.stream()
        .max(Comparator.comparingLong(ProbeResponse::getAppliedIndex))
        .map(newest -> nearer(newest.getSpeed(), eligible).orElse(newest).getNodeId());
  }

  /**
   * Advises a leader's operator of a {@link #nearer} voter. {@code varve doctor} parses the text.
   *
   * @param voters their number. All must answer, because distances count those that are down
   */
  public static Optional<String> advice(Speed leader, Collection<ProbeResponse> peers, int voters) {
    if (peers.stream().filter(Members::votes).count() + 1 < voters) {
      return Optional.empty();
    }
    return nearer(leader, peers)
        .map(peer ->
            "appends wait for a round trip of %s ms to a majority, which would take %s ms from %s"
                .formatted(
                    leader.getRoundTripMillis(),
                    peer.getSpeed().getRoundTripMillis(),
                    peer.getNodeId()));
  }

  /**
   * The healthy, up-to-date peer nearest to a majority, if its distance lets it commit several
   * times faster than a node with the given speed.
   */
  private static Optional<ProbeResponse> nearer(Speed than, Collection<ProbeResponse> peers) {
    long newest = peers.stream().mapToLong(ProbeResponse::getAppliedIndex).max().orElse(0);
    return peers.stream()
        .filter(peer -> Members.canLead(peer) && !peer.getLeaderId().isEmpty())
        .filter(peer -> newest - peer.getAppliedIndex() <= MAX_BACKLOG_ENTRIES)
        .filter(peer -> isMuchFaster(peer.getSpeed(), than))
        .min(Comparator.comparingLong(peer -> peer.getSpeed().getRoundTripMillis()));
  }

  private static boolean isMuchFaster(Speed one, Speed other) {
    return one.hasRoundTripMillis()
        && one.getDelayMillis() < other.getDelayMillis()
        && RATIO * (one.getRoundTripMillis() + LOCAL_COMMIT_MILLIS)
            < other.getRoundTripMillis() + LOCAL_COMMIT_MILLIS;
  }
}
