package io.varve.node.membership;

import com.google.common.util.concurrent.FutureCallback;
import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.common.util.concurrent.MoreExecutors;
import io.varve.metrics.MetricType;
import io.varve.metrics.Metrics;
import io.varve.metrics.Samples;
import io.varve.node.cluster.ClusterClock;
import io.varve.node.scheduling.Time;
import io.varve.proto.peer.v1.ProbeResponse;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Estimates the peers' clock offsets, for operators and {@link ClusterClock}. Each probe response
 * carries the peer's time, which gives the offset to within half the round-trip time. Thread-safe.
 */
public final class PeerClocks {

  private static final Logger LOG = LoggerFactory.getLogger(PeerClocks.class);

  /** An offset that certainly exceeds this logs a warning. */
  static final Duration FAR = Duration.ofMillis(500);

  /** Older measurements are omitted from the metric. */
  private static final Duration FORGOTTEN = Duration.ofMinutes(2);

  private static final int ROUND_TRIPS_KEPT = 20;

  private final InstantSource clock;
  private final Time time;
  private final Map<String, Offset> offsets = new ConcurrentHashMap<>();
  private final Map<String, Reading> readings = new ConcurrentHashMap<>();

  /** The durations of each peer's last successful probes, newest first. */
  private final Map<String, List<Duration>> roundTrips = new ConcurrentHashMap<>();

  /** A peer's reported time, and the local nanoTime at which it arrived. */
  private record Reading(long millis, long receivedNanos) {}

  /**
   * How far a peer's clock is ahead, when that was measured, and whether it exceeds {@link #FAR}.
   */
  private record Offset(long millis, long measuredNanos, boolean far) {}

  public PeerClocks(Metrics metrics, InstantSource clock) {
    this(metrics, clock, Time.SYSTEM);
  }

  PeerClocks(Metrics metrics, InstantSource clock, Time time) {
    this.clock = clock;
    this.time = time;
    metrics.samples(
        "varve_peer_clock_offset_seconds",
        MetricType.GAUGE,
        "How far a peer's clock is ahead of this node's; negative = behind.",
        this::samples);
  }

  /** The time that this node reports to its peers. */
  public long ownMillis() {
    return clock.millis();
  }

  /** Measures the offset using a probe that was just sent. */
  void measure(String peer, ListenableFuture<ProbeResponse> asked) {
    long sentNanos = time.nanoTime();
    Futures.addCallback(
        asked,
        new FutureCallback<>() {
          @Override
          public void onSuccess(ProbeResponse answer) {
            Duration roundTrip = Duration.ofNanos(time.nanoTime() - sentNanos);
            roundTrips.merge(
                peer,
                List.of(roundTrip, roundTrip),
                (before, now) ->
                    Stream.concat(Stream.of(roundTrip), before.stream())
                        .limit(ROUND_TRIPS_KEPT)
                        .toList());
            observe(peer, answer.getClockMillis());
            answered(peer, roundTrip, answer.getClockMillis());
          }

          @Override
          public void onFailure(Throwable e) {
            // The probe's sender handles the failure.
          }
        },
        MoreExecutors.directExecutor());
  }

  /** Records a peer's reported time. */
  public void observe(String peer, long millis) {
    readings.put(peer, new Reading(millis, time.nanoTime()));
  }

  /** A lower bound on a peer's current time, independent of the local wall clock. */
  public Optional<Instant> now(String peer) {
    return Optional.ofNullable(readings.get(peer))
        .map(read ->
            Instant.ofEpochMilli(read.millis()).plusNanos(time.nanoTime() - read.receivedNanos()));
  }

  /**
   * The mean duration of a peer's last two successful probes; empty before the first. A single
   * probe often falls between two pauses of a throttled process.
   */
  public Optional<Duration> roundTrip(String peer) {
    return Optional.ofNullable(roundTrips.get(peer))
        .map(trips -> trips.get(0).plus(trips.get(1)).dividedBy(2));
  }

  /** The shortest of a peer's last successful probes, which shows distance rather than load. */
  public Optional<Duration> shortestRoundTrip(String peer) {
    return Optional.ofNullable(roundTrips.get(peer)).map(Collections::min);
  }

  private void answered(String peer, Duration roundTrip, long peerMillis) {
    long half = roundTrip.toMillis() / 2;
    if (half > FAR.toMillis()) {
      return; // Too slow for a useful measurement.
    }
    long offset = peerMillis - (clock.millis() - half);
    offsets.compute(
        peer,
        (id, before) -> {
          boolean wasFar = before != null && before.far();
          // Keep the previous state when within measurement error of the threshold.
          boolean far = Math.abs(offset) + (wasFar ? half : -half) > FAR.toMillis();
          if (far != wasFar) {
            logOffset(peer, offset, far);
          }
          return new Offset(offset, time.nanoTime(), far);
        });
  }

  private static void logOffset(String peer, long offsetMillis, boolean far) {
    String seconds = String.format(Locale.ROOT, "%.1f s", Math.abs(offsetMillis) / 1_000.0);
    if (far) {
      LOG.warn(
          "The clock of {} is {} {} this node's; events are stamped by the leader's clock, so keep"
              + " all nodes' clocks synchronized",
          peer,
          seconds,
          offsetMillis > 0 ? "ahead of" : "behind");
    } else {
      LOG.info("The clock of {} agrees with this node's again, to {}", peer, seconds);
    }
  }

  private Samples samples() {
    long now = time.nanoTime();
    Samples samples = new Samples();
    offsets.forEach((peer, offset) -> {
      if (now - offset.measuredNanos() < FORGOTTEN.toNanos()) {
        samples.add(offset.millis() / 1_000.0, "peer", peer);
      }
    });
    return samples;
  }
}
