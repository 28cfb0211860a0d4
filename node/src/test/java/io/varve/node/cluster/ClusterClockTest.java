package io.varve.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the leader's timestamps when its own clock or a peer's is wrong. */
class ClusterClockTest {
  private static final Instant BEGIN = Instant.parse("2026-12-01T00:00:00Z");
  private static final Duration YEAR = Duration.ofDays(365);

  private final Map<String, Duration> peersAhead = new HashMap<>();
  private List<String> otherVoters = List.of();
  private Duration passed = Duration.ZERO;
  private Duration ownAhead = Duration.ZERO;

  private final ClusterClock clock =
      new ClusterClock(
          () -> now().plus(ownAhead),
          () -> passed.toNanos(),
          () -> otherVoters,
          id -> Optional.ofNullable(peersAhead.get(id)).map(now()::plus));

  private Instant now() {
    return BEGIN.plus(passed);
  }

  private void peers(Duration... ahead) {
    IntStream.range(0, ahead.length).forEach(i -> peersAhead.put("p" + i, ahead[i]));
    otherVoters = List.copyOf(peersAhead.keySet());
  }

  @Test
  void localClockIsTrustedUpToOneMinuteAheadOfMajority() {
    peers(Duration.ZERO, Duration.ZERO);

    ownAhead = Duration.ofSeconds(60);
    assertThat(clock.instant()).isEqualTo(now().plusSeconds(60));
    assertThat(clock.distrust()).isEmpty();

    ownAhead = Duration.ofSeconds(61);
    assertThat(clock.instant()).isEqualTo(now());
    assertThat(clock.distrust().orElseThrow()).contains("when a majority's showed " + now());
  }

  @Test
  void skewedMinorityIsIgnored() {
    peers(YEAR, Duration.ZERO, Duration.ZERO, YEAR.negated());
    assertThat(clock.instant()).isEqualTo(now());

    ownAhead = YEAR;
    assertThat(clock.instant()).as("two of five are ahead").isEqualTo(now());
  }

  @Test
  void singleNodeIgnoresClockJumpOverOneDay() {
    passed = Duration.ofDays(30);
    assertThat(clock.instant()).as("time that has really passed").isEqualTo(now());

    ownAhead = YEAR;
    passed = passed.plusSeconds(5);
    assertThat(clock.instant()).isEqualTo(now());
    passed = passed.plusSeconds(5);
    assertThat(clock.instant()).as("time goes on").isEqualTo(now());
    assertThat(clock.distrust().orElseThrow()).contains("restart the node if the clock is right");

    ownAhead = Duration.ofDays(1);
    assertThat(clock.instant()).isEqualTo(now().plus(ownAhead));
    assertThat(clock.distrust()).isEmpty();
  }
}
