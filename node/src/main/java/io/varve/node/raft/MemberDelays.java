package io.varve.node.raft;

import com.google.common.collect.Comparators;
import com.google.common.collect.EvictingQueue;
import com.google.common.math.LongMath;
import io.varve.node.scheduling.Time;
import java.math.RoundingMode;
import java.time.Duration;
import java.util.Collections;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/**
 * How long entries take on this member: from proposal to apply on a leader, and on the disk and the
 * apply thread in any role. Thread-safe; one thread takes the samples.
 */
public final class MemberDelays {
  /** A wait this long exceeds the clients' default timeout. */
  public static final Duration STALL = Duration.ofSeconds(10);

  /** Covers 3 s, because the leader's samples and a follower's are not simultaneous. */
  private static final int WINDOW = 6;

  /** TCP's initial congestion window of ten segments. */
  private static final int INITIAL_WINDOW_BYTES = 14_600;

  /** Since when the Raft log has had entries beyond a flush index. */
  private record Unflushed(long flushIndex, long sinceNanos) {}

  private final DelayGauge proposals;
  private final DelayGauge writes;
  private final DelayGauge applies;
  private final Queue<Duration> recent = EvictingQueue.create(WINDOW);

  private final AtomicLong bytesInFlight = new AtomicLong();
  private final AtomicLong peakBytesInFlight = new AtomicLong();
  private final Time time;
  private volatile OptionalLong blockedSinceNanos = OptionalLong.empty();
  private volatile Optional<Unflushed> unflushed = Optional.empty();
  private volatile Duration local = Duration.ZERO;

  MemberDelays(Time time) {
    this.time = time;
    proposals = new DelayGauge(time);
    writes = new DelayGauge(time);
    applies = new DelayGauge(time);
  }

  void onProposal(CompletableFuture<?> applied, int bytes) {
    peakBytesInFlight.accumulateAndGet(bytesInFlight.addAndGet(bytes), Math::max);
    var _ = applied.whenComplete((result, failure) -> bytesInFlight.addAndGet(-bytes));
    proposals.track(applied);
  }

  /** Notes an entry that this member has logged as the leader, after reading the flush index. */
  void onLogged(long flushIndex) {
    if (unflushedAt(flushIndex).isEmpty()) {
      unflushed = Optional.of(new Unflushed(flushIndex, time.nanoTime()));
    }
  }

  private Optional<Unflushed> unflushedAt(long flushIndex) {
    return unflushed.filter(entries -> entries.flushIndex() == flushIndex);
  }

  void onWrite(CompletableFuture<?> synced) {
    writes.track(synced);
  }

  /**
   * Takes a sample; call it twice a second.
   *
   * @param backlog completes once the entries committed so far are applied
   * @param longestApply of the entries applied since the last sample
   * @param blocked whether this member leads but cannot propose, for example before it is ready
   * @param roundTrip to a majority, from the best-placed voter
   * @return the time from proposal to apply, less the round trips that the entries' size would add
   *     under any leader; empty if nothing was proposed
   */
  Optional<Duration> sample(
      CompletableFuture<?> backlog, Duration longestApply, boolean blocked, Duration roundTrip) {
    blockedSinceNanos =
        blocked
            ? OptionalLong.of(blockedSinceNanos.orElseGet(time::nanoTime))
            : OptionalLong.empty();
    if (!backlog.isDone()) {
      applies.track(backlog);
    }
    Duration applying = Comparators.max(longestApply, applies.sample().orElse(Duration.ZERO));
    recent.add(writes.sample().orElse(Duration.ZERO).plus(applying));
    local = Collections.max(recent);
    Duration slowStart =
        roundTrip.multipliedBy(extraRoundTrips(peakBytesInFlight.getAndSet(bytesInFlight.get())));
    Optional<Duration> proposed =
        proposals.sample().map(time -> Comparators.max(time.minus(slowStart), Duration.ZERO));
    return blocked
        ? Optional.of(Comparators.max(proposed.orElse(Duration.ZERO), commitWait()))
        : proposed;
  }

  /** After a pause, TCP returns to its initial window, and doubles it with each round trip. */
  private static int extraRoundTrips(long bytes) {
    return LongMath.log2(bytes / INITIAL_WINDOW_BYTES + 1, RoundingMode.FLOOR);
  }

  /** The longest recent time to write a leader's entries and to apply committed ones. */
  public Duration local() {
    return local;
  }

  /** How long a leader has been waiting to propose or to apply an entry; else zero. */
  public Duration commitWait() {
    long now = time.nanoTime();
    return Comparators.max(proposals.age(), Duration.ofNanos(now - blockedSinceNanos.orElse(now)));
  }

  /** Describes a proposal or a write that has hung; empty if there is none. */
  Optional<String> stall(long flushIndex) {
    if (commitWait().compareTo(STALL) > 0) {
      return Optional.of(
          "appends cannot commit: as the leader, it has waited over %d s for an entry"
              .formatted(STALL.toSeconds()));
    }
    long now = time.nanoTime();
    long ownWriteNanos = now - unflushedAt(flushIndex).map(Unflushed::sinceNanos).orElse(now);
    return Math.max(ownWriteNanos, writes.age().toNanos()) > STALL.toNanos()
        ? Optional.of(
            "its disk hangs: a write to the Raft log has taken over %d s"
                .formatted(STALL.toSeconds()))
        : Optional.empty();
  }
}
