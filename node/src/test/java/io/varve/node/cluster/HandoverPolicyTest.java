package io.varve.node.cluster;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.node.cluster.HandoverPolicy.Follower;
import io.varve.node.cluster.HandoverPolicy.Handover;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the policy under a simulated clock. Each handover starts a new leader's policy. */
class HandoverPolicyTest {
  private static final Duration CHECK = ofMillis(500);
  private static final Duration FAST = ofMillis(5);
  private static final long APPLIED = 1_000;

  private final List<Handover> handovers = new ArrayList<>();
  private final List<Long> handoverSeconds = new ArrayList<>();
  private Duration now = Duration.ZERO;
  private HandoverPolicy policy = new HandoverPolicy(() -> now.toNanos(), 0);
  private int majority = 2;
  private boolean sendsSnapshot;
  private List<Follower> followers = List.of(follower("b", FAST), follower("c", FAST));

  private static Follower follower(String id, Duration delay) {
    return new Follower(id, delay, OptionalLong.of(APPLIED));
  }

  private void run(Duration time, Duration delay) {
    run(time, () -> Optional.of(delay));
  }

  private void run(Duration time, Supplier<Optional<Duration>> delay) {
    for (Duration end = now.plus(time); now.compareTo(end) < 0; ) {
      now = now.plus(CHECK);
      Optional<Handover> handover =
          policy.check(delay.get(), APPLIED, majority, followers, sendsSnapshot);
      if (handover.isPresent()) {
        handovers.add(handover.get());
        handoverSeconds.add(now.toSeconds());
        policy = new HandoverPolicy(() -> now.toNanos(), policy.handovers());
      }
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {100, 500, 3_000, 60_000})
  void slowLeaderHandsOverAfterFiveSeconds(int millis) {
    run(ofSeconds(10), ofMillis(millis));

    assertThat(handoverSeconds).containsExactly(5L);
  }

  @Test
  void rarePausesOfAnIdleLeaderDoNotAddUp() {
    for (int i = 0; i < 20; i++) {
      run(ofSeconds(1), ofMillis(300));
      run(ofMinutes(6), Optional::empty);
    }

    assertThat(handovers).isEmpty();
  }

  @Test
  void successorIsTheFastestFollowerThatIsNotCatchingUp() {
    followers =
        List.of(
            new Follower("far", ofMillis(85), OptionalLong.of(APPLIED + 1)),
            new Follower("behind", ofMillis(1), OptionalLong.of(APPLIED - 1)),
            follower("near", FAST));

    run(ofSeconds(5), ofSeconds(1));

    assertThat(handovers).singleElement().returns(Optional.of("near"), Handover::successor);
  }

  @Test
  void leaderStepsDownIfNoFollowerAnswersProbes() {
    followers =
        List.of(
            new Follower("b", FAST, OptionalLong.empty()),
            new Follower("c", FAST, OptionalLong.empty()));

    run(ofSeconds(5), ofSeconds(1));

    assertThat(handovers).singleElement().returns(Optional.empty(), Handover::successor);
  }

  @Test
  void shortDelaysAreIgnored() {
    run(ofMinutes(10), ofMillis(99));

    assertThat(handovers).isEmpty();
  }

  @Test
  void equallySlowNodesKeepTheirLeader() {
    followers = List.of(follower("b", ofSeconds(3)), follower("c", ofSeconds(3)));

    run(ofMinutes(10), ofSeconds(9));

    assertThat(handovers).isEmpty();
  }

  @Test
  void rareAppendsOnEquallySlowDisksWaitForTheFollowersReports() {
    List<Follower> idle = followers;
    for (int append = 0; append < 100; append++) {
      run(CHECK, ofMillis(150));
      run(CHECK, Optional::empty);
      followers = List.of(follower("b", ofMillis(150)), follower("c", ofMillis(150)));
      run(ofSeconds(3), Optional::empty);
      followers = idle;
      run(ofSeconds(5), Optional::empty);
    }

    assertThat(handovers).isEmpty();
  }

  @Test
  void onlyAHungLeaderInterruptsASnapshotTransfer() {
    sendsSnapshot = true;

    run(Duration.ofHours(2), ofSeconds(1));
    assertThat(handovers).isEmpty();

    run(ofSeconds(5), ofSeconds(5));
    assertThat(handovers).hasSize(1);
  }

  @Test
  void singleNodeNeverStepsDown() {
    majority = 1;
    followers = List.of();

    run(ofMinutes(10), ofMinutes(1));

    assertThat(handovers).isEmpty();
  }

  @Test
  void withoutAHealthyMajorityOnlyAHungLeaderHandsOver() {
    followers = List.of(follower("b", FAST));

    run(ofMinutes(10), ofSeconds(3));
    assertThat(handovers).isEmpty();

    run(ofSeconds(5), ofSeconds(5));
    assertThat(handovers).hasSize(1);
  }

  @Test
  void leaderThatWaitsForAFollowerToCatchUpStays() {
    followers = List.of(new Follower("b", FAST, OptionalLong.of(APPLIED - 1)));

    run(ofMinutes(10), ofMinutes(1));

    assertThat(handovers).isEmpty();
  }

  @Test
  void occasionalPausesAreIgnored() {
    for (int i = 0; i < 100; i++) {
      run(ofSeconds(3), ofSeconds(2));
      run(ofSeconds(12), FAST);
    }
    for (int i = 0; i < 100; i++) {
      run(ofSeconds(1), ofMillis(900));
      run(ofSeconds(4), FAST);
    }

    assertThat(handovers).isEmpty();
  }

  @Test
  void leaderThatKeepsStallingHandsOverWithBackoff() {
    for (int i = 0; i < 100; i++) {
      run(ofSeconds(3), ofSeconds(2));
      run(ofSeconds(10), FAST);
    }

    assertThat(handoverSeconds).startsWith(15L).hasSize(7);
  }

  @Test
  void leaderThatIsSlowInBurstsHandsOver() {
    for (int burst = 0; burst < 4; burst++) {
      run(ofSeconds(1), ofMillis(400));
      run(ofSeconds(2), FAST);
    }

    assertThat(handoverSeconds).containsExactly(11L);
  }

  @Test
  void quietLeaderHandsOverAfterThreeSlowAppendsInARow() {
    for (int millis : new int[] {400, 400, 5, 400, 400, 400}) {
      assertThat(handovers).isEmpty();
      run(CHECK, ofMillis(millis));
      run(ofMillis(4_500), Optional::empty);
    }

    assertThat(handoverSeconds).containsExactly(26L);
  }

  @Test
  void idleTimeNeitherTriggersNorPreventsAHandover() {
    for (int append = 0; append < 8; append++) {
      run(ofMinutes(1), Optional::empty);
      assertThat(handovers).isEmpty();
      run(CHECK, ofMillis(400));
    }
    run(ofSeconds(1), Optional::empty);

    assertThat(handovers).hasSize(1);
  }

  @Test
  void handoversThatDoNotHelpBackOffUpToAnHour() {
    run(ofMinutes(130), ofSeconds(1));

    assertThat(handoverSeconds)
        .containsExactly(5L, 20L, 50L, 110L, 230L, 470L, 950L, 1_910L, 3_830L, 7_430L);
  }

  @Test
  void burstsOfOverloadDoNotEndTheBackoff() {
    for (int burst = 0; burst < 60; burst++) {
      run(ofSeconds(4), ofSeconds(1));
      run(ofSeconds(6), FAST);
    }

    assertThat(handovers).hasSize(6);
  }

  @Test
  void hungLeaderBacksOffForAMinuteAtMost() {
    run(ofMinutes(5), ofSeconds(30));

    assertThat(handoverSeconds).containsExactly(5L, 20L, 50L, 110L, 170L, 230L, 290L);
  }

  @Test
  void handoverThatHelpedEndsTheBackoff() {
    run(ofSeconds(110), ofSeconds(1));
    handoverSeconds.clear();

    run(ofSeconds(15), FAST);
    run(ofSeconds(5), ofSeconds(1));

    assertThat(handoverSeconds).containsExactly(130L);
  }
}
