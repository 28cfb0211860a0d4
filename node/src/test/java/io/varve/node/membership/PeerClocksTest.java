package io.varve.node.membership;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.SettableFuture;
import io.varve.metrics.Metrics;
import io.varve.proto.peer.v1.ProbeResponse;
import io.varve.testing.logging.LogCapture;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated("captures the log of all threads")
class PeerClocksTest {

  private static final long START = 1_800_000_000_000L;

  private final Metrics metrics = new Metrics();
  @AutoClose private final LogCapture logged = LogCapture.ofAllThreads();
  private long elapsedMillis;
  private final PeerClocks clocks =
      new PeerClocks(
          metrics,
          () -> Instant.ofEpochMilli(START + elapsedMillis),
          () -> Duration.ofMillis(elapsedMillis).toNanos());

  @Test
  void offsetIsMeasuredFromRoundTripMidpoint() {
    probe(200, 100 + 70);
    assertThat(metrics.text()).contains("varve_peer_clock_offset_seconds{peer=\"n2\"} 0.07\n");

    probe(200, 100 - 3_000);
    assertThat(metrics.text()).contains("varve_peer_clock_offset_seconds{peer=\"n2\"} -3\n");
  }

  @Test
  void clockSkewAndRecoveryAreEachLoggedOnce() {
    probe(2, 499);
    assertThat(messages()).isEmpty();

    probe(2, 2_501);
    probe(2, 2_601);
    assertThat(messages()).hasSize(1);
    assertThat(messages().get(0)).startsWith("WARN The clock of n2 is 2.5 s ahead of this node's");

    probe(2, 401);
    probe(2, 1);
    assertThat(messages()).hasSize(2);
    assertThat(messages().get(1))
        .isEqualTo("INFO The clock of n2 agrees with this node's again, to 0.4 s");

    probe(2, -700);
    assertThat(messages().get(2)).startsWith("WARN The clock of n2 is 0.7 s behind this node's");
  }

  @Test
  void inconclusiveSlowProbeDoesNotChangeSkewState() {
    probe(400, 200 + 650);
    assertThat(messages()).as("0.65 s, give or take 0.2 s").isEmpty();

    probe(2, 651);
    probe(400, 200 + 350);
    assertThat(messages()).as("0.35 s, give or take 0.2 s").hasSize(1);

    probe(1_200, 0);
    assertThat(metrics.text()).contains("{peer=\"n2\"} 0.35\n");
  }

  @Test
  void peerWithoutRecentTimestampHasNoOffsetMetric() {
    SettableFuture<ProbeResponse> failed = SettableFuture.create();
    clocks.measure("n2", failed);
    failed.setException(new IllegalStateException("away"));
    assertThat(metrics.text()).doesNotContain("peer=\"n2\"");

    probe(2, 1);
    assertThat(metrics.text()).contains("peer=\"n2\"");
    elapsedMillis += Duration.ofMinutes(3).toMillis();
    assertThat(metrics.text()).as("it has been silent for long").doesNotContain("peer=\"n2\"");
  }

  @Test
  void shortestRoundTripIgnoresPausesButFollowsALastingChange() {
    probe(2, 0);
    probe(300, 0);
    assertThat(clocks.roundTrip("n2")).contains(Duration.ofMillis(151));
    assertThat(clocks.shortestRoundTrip("n2")).contains(Duration.ofMillis(2));

    for (int i = 0; i < 20; i++) {
      probe(80, 0);
    }
    assertThat(clocks.shortestRoundTrip("n2")).contains(Duration.ofMillis(80));
  }

  /** Probes n2, whose timestamp is {@code aheadMillis} after this node's send time. */
  private void probe(long roundTripMillis, long aheadMillis) {
    SettableFuture<ProbeResponse> answer = SettableFuture.create();
    clocks.measure("n2", answer);
    long shown = START + elapsedMillis + aheadMillis;
    elapsedMillis += roundTripMillis;
    answer.set(ProbeResponse.newBuilder().setClockMillis(shown).build());
  }

  private List<String> messages() {
    return logged.lines(PeerClocks.class);
  }
}
