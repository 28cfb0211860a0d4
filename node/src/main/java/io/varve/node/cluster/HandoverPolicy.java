package io.varve.node.cluster;

import com.google.common.collect.Comparators;
import com.google.common.collect.EvictingQueue;
import com.google.common.collect.Range;
import io.varve.node.scheduling.Time;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;

/**
 * Decides when a slow leader gives up leadership. It compares the time that its appends take with
 * what the followers would need, so it covers any cause that the leader alone has, and none that
 * all share. One instance serves one term, with a check twice a second. Not thread-safe.
 */
final class HandoverPolicy {
  /** Shorter delays are not worth an election. */
  static final Duration MIN_DELAY = Duration.ofMillis(100);

  /** From this delay on, a handover is worth trying even without a healthy majority. */
  static final Duration HUNG = Duration.ofSeconds(5);

  /** A leader does more work than a follower, and its entries also wait for each other. */
  static final int RATIO = 4;

  /** Counts checks rather than time, because the process may have been paused. */
  private static final int SLOW_CHECKS = 8;

  /** The checks under load among which those are counted, so that bursts and stalls add up. */
  private static final int WINDOW = 30;

  /** Rare appends take too long to fill a window. So many slow ones in a row suffice. */
  private static final int SLOW_RARE_APPENDS = 3;

  /** The idle checks before such an append. */
  private static final Range<Integer> RARE_APPEND_GAP = Range.closed(2, 20);

  /**
   * A delay is judged this many checks late, when the followers' reports cover the same entries.
   */
  private static final int REPORT_CHECKS = 2;

  /** A follower is catching up if it lacks what the leader had applied this many checks ago. */
  private static final int CATCH_UP_CHECKS = 10;

  /** After this many idle checks, earlier ones are forgotten, or rare pauses would add up. */
  private static final int MAX_IDLE_CHECKS = 600;

  private static final Duration MIN_BACKOFF = Duration.ofSeconds(15);
  private static final Duration MAX_BACKOFF = Duration.ofHours(1);

  /** An election costs little while nothing commits. */
  private static final Duration MAX_HUNG_BACKOFF = Duration.ofMinutes(1);

  /**
   * A voter that could lead.
   *
   * @param delay its estimated time from proposal to apply
   * @param appliedIndex empty if unknown
   */
  record Follower(String id, Duration delay, OptionalLong appliedIndex) {}

  /** The decision to hand over; without a successor, to step down. */
  record Handover(Optional<String> successor, Duration delay, Duration followersDelay) {}

  private final Time time;
  private final Queue<Long> appliedIndexes = EvictingQueue.create(CATCH_UP_CHECKS);
  private final Queue<Boolean> slowChecks = EvictingQueue.create(WINDOW);
  private final Queue<Optional<Duration>> unjudged = new ArrayDeque<>();
  private int idleChecks;
  private int slowRareAppends;
  private int handovers;
  private long backoffStartNanos;

  /**
   * @param handovers the count of the previous leader
   */
  HandoverPolicy(Time time, int handovers) {
    this.time = time;
    this.handovers = handovers;
    this.backoffStartNanos = time.nanoTime();
  }

  /** The number of consecutive handovers that are not known to have helped. */
  int handovers() {
    return handovers;
  }

  /**
   * @param sample how long an append takes under this leader; empty if unknown
   * @param majority the number of voters that commit an entry
   * @param sendsSnapshot whether a transfer is running, which competes for the network and would
   *     start again under another leader
   */
  Optional<Handover> check(
      Optional<Duration> sample,
      long appliedIndex,
      int majority,
      List<Follower> followers,
      boolean sendsSnapshot) {
    appliedIndexes.add(appliedIndex);
    unjudged.add(sample);
    Optional<Duration> delay =
        unjudged.size() > REPORT_CHECKS ? unjudged.remove() : Optional.empty();
    if (delay.isEmpty()) {
      if (++idleChecks == MAX_IDLE_CHECKS) {
        slowChecks.removeIf(slow -> slow);
      }
      return Optional.empty();
    }
    boolean hung = delay.get().compareTo(HUNG) >= 0;
    Duration limit = delay.get().dividedBy(RATIO);
    List<Follower> faster =
        followers.stream()
            .filter(follower -> follower.delay().compareTo(limit) < 0 && isCurrent(follower))
            .toList();
    boolean slow =
        hung
            ? !faster.isEmpty()
            : !sendsSnapshot && delay.get().compareTo(MIN_DELAY) >= 0 && faster.size() >= majority;
    count(slow);
    if (!slow || !isPersistentlySlow() || isBackingOff(hung ? MAX_HUNG_BACKOFF : MAX_BACKOFF)) {
      return Optional.empty();
    }
    handovers++;
    slowChecks.clear();
    slowRareAppends = 0;
    backoffStartNanos = time.nanoTime();
    return Optional.of(handoverToOneOf(faster, delay.get()));
  }

  private void count(boolean slow) {
    slowChecks.add(slow);
    if (!slow || idleChecks > RARE_APPEND_GAP.upperEndpoint()) {
      slowRareAppends = 0;
    } else if (RARE_APPEND_GAP.contains(idleChecks)) {
      slowRareAppends++;
    }
    idleChecks = 0;
    if (!slowChecks.contains(true) && slowChecks.size() == WINDOW) {
      handovers = 0;
    }
  }

  private boolean isPersistentlySlow() {
    return Collections.frequency(slowChecks, true) >= SLOW_CHECKS
        || slowRareAppends >= SLOW_RARE_APPENDS;
  }

  private boolean isCurrent(Follower follower) {
    return follower.appliedIndex().orElse(Long.MAX_VALUE) >= appliedIndexes.element();
  }

  private boolean isBackingOff(Duration max) {
    if (handovers == 0) {
      return false;
    }
    Duration backoff = MIN_BACKOFF.multipliedBy(1L << Math.min(handovers - 1, 16));
    return time.nanoTime() - backoffStartNanos < Comparators.min(backoff, max).toNanos();
  }

  private static Handover handoverToOneOf(List<Follower> faster, Duration delay) {
    return new Handover(
        faster.stream()
            .filter(follower -> follower.appliedIndex().isPresent())
            .min(Comparator.comparing(Follower::delay))
            .map(Follower::id),
        delay,
        faster.stream().map(Follower::delay).max(Comparator.naturalOrder()).orElseThrow());
  }
}
