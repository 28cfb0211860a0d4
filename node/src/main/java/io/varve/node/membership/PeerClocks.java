package io.varve.node.membership;

import com.google.common.util.concurrent.FutureCallback;
import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.common.util.concurrent.MoreExecutors;
import io.varve.node.cluster.ClusterClock;
import io.varve.node.metrics.MetricType;
import io.varve.node.metrics.Metrics;
import io.varve.node.metrics.Samples;
import io.varve.proto.peer.v1.ProbeResponse;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How far the other nodes' clocks are from this node's. Each answer to a probe tells what time it
 * was there; it was given somewhere between the question and the answer, so the difference is known
 * to half of the time between them. Operators are told, and {@link ClusterClock} asks. Thread-safe.
 */
public final class PeerClocks {

  private static final Logger LOG = LoggerFactory.getLogger(PeerClocks.class);

  /** A clock that is certainly further away than this is warned about. */
  static final Duration FAR = Duration.ofMillis(500);

  /** What was measured longer ago than this is not told any more. */
  private static final Duration FORGOTTEN = Duration.ofMinutes(2);

  private final InstantSource clock;
  private final LongSupplier nanoTime;
  private final Map<String, Offset> offsets = new ConcurrentHashMap<>();
  private final Map<String, Reading> readings = new ConcurrentHashMap<>();

  /** What a peer's clock showed, and when that was heard here, on the monotonic clock. */
  private record Reading(long millis, long heardNanos) {}

  /**
   * What is known of one clock: how far ahead of this node's, since when, and whether that is far.
   */
  private record Offset(long millis, long measuredNanos, boolean far) {}

  public PeerClocks(Metrics metrics, InstantSource clock) {
    this(metrics, clock, System::nanoTime);
  }

  PeerClocks(Metrics metrics, InstantSource clock, LongSupplier nanoTime) {
    this.clock = clock;
    this.nanoTime = nanoTime;
    metrics.samples(
        "varve_peer_clock_offset_seconds",
        MetricType.GAUGE,
        "How far a peer's clock is ahead of this node's; negative = behind.",
        this::samples);
  }

  /** What this node tells its peers of its clock. */
  public long ownMillis() {
    return clock.millis();
  }

  /** Measures by the answer to a probe that has just been sent. */
  void measure(String peer, ListenableFuture<ProbeResponse> asked) {
    long sentNanos = nanoTime.getAsLong();
    Futures.addCallback(
        asked,
        new FutureCallback<>() {
          @Override
          public void onSuccess(ProbeResponse answer) {
            // Older nodes do not tell.
            if (answer.getClockMillis() != 0) {
              heard(peer, answer.getClockMillis());
              answered(peer, sentNanos, nanoTime.getAsLong(), answer.getClockMillis());
            }
          }

          @Override
          public void onFailure(Throwable e) {
            // Whoever asked deals with it.
          }
        },
        MoreExecutors.directExecutor());
  }

  /** A peer has told what its clock showed; 0 = it does not tell. */
  public void heard(String peer, long millis) {
    if (millis != 0) {
      readings.put(peer, new Reading(millis, nanoTime.getAsLong()));
    }
  }

  /** What a peer's clock shows now at least, whatever this node's wall clock has done since. */
  public Optional<Instant> now(String peer) {
    return Optional.ofNullable(readings.get(peer))
        .map(
            read ->
                Instant.ofEpochMilli(read.millis())
                    .plusNanos(nanoTime.getAsLong() - read.heardNanos()));
  }

  private void answered(String peer, long sentNanos, long receivedNanos, long peerMillis) {
    long half = Duration.ofNanos(receivedNanos - sentNanos).toMillis() / 2;
    if (half > FAR.toMillis()) {
      return; // An answer this slow tells nothing that matters here.
    }
    long offset = peerMillis - (clock.millis() - half);
    offsets.compute(
        peer,
        (id, before) -> {
          boolean wasFar = before != null && before.far();
          // Where the error of the measurement decides, it stays what it was.
          boolean far = Math.abs(offset) + (wasFar ? half : -half) > FAR.toMillis();
          if (far != wasFar) {
            tell(peer, offset, far);
          }
          return new Offset(offset, receivedNanos, far);
        });
  }

  private static void tell(String peer, long offsetMillis, boolean far) {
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
    long now = nanoTime.getAsLong();
    Samples samples = new Samples();
    offsets.forEach(
        (peer, offset) -> {
          if (now - offset.measuredNanos() < FORGOTTEN.toNanos()) {
            samples.add(offset.millis() / 1_000.0, "peer", peer);
          }
        });
    return samples;
  }
}
