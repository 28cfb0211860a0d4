package io.varve.node.cluster;

import io.varve.node.scheduling.Time;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The clock that timestamps entries while this node leads: its wall clock, unless that is clearly
 * ahead. Recorded time never decreases, so one future timestamp would freeze it until that time.
 * Thread-safe.
 */
public final class ClusterClock implements InstantSource {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterClock.class);

  /** How far a timestamp may be ahead of a majority's clocks. */
  static final Duration MAX_AHEAD = Duration.ofMinutes(1);

  /** The largest forward jump of the wall clock that is accepted when no majority time is known. */
  static final Duration MAX_CLOCK_JUMP = Duration.ofDays(1);

  private final InstantSource wall;
  private final Time time;
  private final Supplier<List<String>> otherVoters;
  private final Function<String, Optional<Instant>> peerClock;

  private Instant last;
  private long lastNanos;
  private Optional<String> distrust = Optional.empty();

  /**
   * @param wall this node's clock
   * @param otherVoters the ids of the other voters
   * @param peerClock a lower bound on a peer's current time, if the peer has ever reported one
   */
  ClusterClock(
      InstantSource wall,
      Time time,
      Supplier<List<String>> otherVoters,
      Function<String, Optional<Instant>> peerClock) {
    this.wall = wall;
    this.time = time;
    this.otherVoters = otherVoters;
    this.peerClock = peerClock;
    this.last = wall.instant();
    this.lastNanos = time.nanoTime();
  }

  @Override
  public synchronized Instant instant() {
    Instant own = wall.instant();
    long nanos = time.nanoTime();
    Optional<Instant> majority = majorityTime(own);
    Instant trusted = majority.orElse(last.plusNanos(nanos - lastNanos));
    boolean ahead = own.isAfter(trusted.plus(majority.isPresent() ? MAX_AHEAD : MAX_CLOCK_JUMP));
    if (ahead != distrust.isPresent()) {
      distrust =
          ahead ? Optional.of(explain(own, trusted, majority.isPresent())) : Optional.empty();
      distrust.ifPresentOrElse(
          why -> LOG.error("{}", why), () -> LOG.info("this node is using its own clock again"));
    }
    last = ahead ? trusted : own;
    lastNanos = nanos;
    return last;
  }

  /**
   * A time that this node's clock and a majority's have reached; empty if too few have reported.
   */
  Optional<Instant> agreed() {
    Instant own = instant();
    return otherVoters.get().isEmpty()
        ? Optional.of(own)
        : majorityTime(own).map(time -> time.isBefore(own) ? time : own);
  }

  /** Explains why this node ignores its wall clock; empty if it does not. */
  synchronized Optional<String> distrust() {
    var _ = instant();
    return distrust;
  }

  /** The latest time that a majority's clocks have reached; empty if too few have reported. */
  private Optional<Instant> majorityTime(Instant own) {
    List<String> others = otherVoters.get();
    List<Instant> clocks = new ArrayList<>(List.of(own));
    others.forEach(id -> peerClock.apply(id).ifPresent(clocks::add));
    int majority = (others.size() + 1) / 2 + 1;
    if (others.isEmpty() || clocks.size() < majority) {
      return Optional.empty();
    }
    clocks.sort(Comparator.reverseOrder());
    return Optional.of(clocks.get(majority - 1));
  }

  private static String explain(Instant own, Instant trusted, boolean byMajority) {
    return byMajority
        ? ("this node's clock showed %s when a majority's showed %s; it timestamps events with"
                + " the majority's time")
            .formatted(own, trusted)
        : ("this node's clock jumped from %s to %s; event timestamps ignore the jump. Correct"
                + " the clock, or restart the node if the clock is right")
            .formatted(trusted, own);
  }
}
