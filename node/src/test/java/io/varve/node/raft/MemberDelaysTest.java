package io.varve.node.raft;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

class MemberDelaysTest {
  private static final Duration ROUND_TRIP = ofMillis(70);
  private static final CompletableFuture<?> NO_BACKLOG = CompletableFuture.completedFuture(null);

  private Duration now = Duration.ZERO;
  private final MemberDelays delays = new MemberDelays(() -> now.toNanos());

  private void operation(Consumer<CompletableFuture<?>> start, Duration time) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    start.accept(done);
    now = now.plus(time);
    done.complete(null);
  }

  private Optional<Duration> sample() {
    return delays.sample(NO_BACKLOG, Duration.ZERO, false, ROUND_TRIP);
  }

  private void propose(CompletableFuture<?> applied) {
    delays.onProposal(applied, 1_000);
  }

  @Test
  void slowStartIsDeductedOnlyWhileALargeEntryIsInFlight() {
    CompletableFuture<Void> large = new CompletableFuture<>();
    delays.onProposal(large, 900_000);
    now = now.plus(ROUND_TRIP.multipliedBy(4));
    assertThat(sample()).contains(Duration.ZERO);

    now = now.plus(ROUND_TRIP.multipliedBy(2));
    large.complete(null);
    assertThat(sample()).contains(ROUND_TRIP);

    operation(this::propose, ofMillis(500));
    assertThat(sample()).contains(ofMillis(500));
  }

  @Test
  void largeEntryDoesNotHideASlowDisk() {
    operation(applied -> delays.onProposal(applied, 900_000), ofSeconds(1));

    assertThat(sample()).contains(ofMillis(650));
  }

  @Test
  void sampleIsTheTimeWeightedMeanOfTheProposalsSinceTheLastOne() {
    operation(this::propose, ofMillis(10));
    operation(this::propose, ofMillis(30));

    assertThat(sample()).contains(ofMillis(25));
    assertThat(sample()).isEmpty();
  }

  @Test
  void hungProposalCountsFromItsStartAndIsReportedAfterTenSeconds() {
    CompletableFuture<Void> hung = new CompletableFuture<>();
    propose(hung);
    operation(this::propose, ofSeconds(10));
    assertThat(sample()).contains(ofSeconds(10));
    assertThat(delays.stall(0)).isEmpty();

    now = now.plusSeconds(1);
    assertThat(delays.stall(0)).get().asString().startsWith("appends cannot commit");

    hung.completeExceptionally(new IllegalStateException("not the leader"));
    assertThat(delays.stall(0)).isEmpty();
    assertThat(delays.commitWait()).isZero();
  }

  @Test
  void proposalThatHangsBehindAnotherIsTimedFromItsStart() {
    CompletableFuture<Void> first = new CompletableFuture<>();
    propose(first);
    now = now.plusSeconds(1);
    propose(new CompletableFuture<>());
    now = now.plusSeconds(2);

    first.complete(null);

    assertThat(delays.commitWait()).isEqualTo(ofSeconds(2));
  }

  @Test
  void hungWriteIsReported() {
    delays.onWrite(new CompletableFuture<>());
    now = now.plusSeconds(11);

    assertThat(delays.stall(0)).get().asString().startsWith("its disk hangs");
  }

  @Test
  void formerLeaderReportsItsHungWriteUntilTheLogIsFlushed() {
    delays.onLogged(7);
    now = now.plusSeconds(6);
    delays.onLogged(7);
    now = now.plusSeconds(5);

    assertThat(delays.stall(7)).get().asString().startsWith("its disk hangs");
    assertThat(delays.stall(8)).isEmpty();
  }

  @Test
  void leaderThatIsNotReadyWaitsForItsFirstEntry() {
    assertThat(delays.sample(NO_BACKLOG, Duration.ZERO, true, ROUND_TRIP)).contains(Duration.ZERO);
    now = now.plusSeconds(7);
    assertThat(delays.sample(NO_BACKLOG, Duration.ZERO, true, ROUND_TRIP)).contains(ofSeconds(7));

    assertThat(sample()).isEmpty();
    assertThat(delays.commitWait()).isZero();
  }

  @Test
  void blockedPipelineCountsAlthoughOtherProposalsCommit() {
    assertThat(delays.sample(NO_BACKLOG, Duration.ZERO, true, ROUND_TRIP)).contains(Duration.ZERO);
    now = now.plusSeconds(6);
    operation(this::propose, ofSeconds(1));

    assertThat(delays.sample(NO_BACKLOG, Duration.ZERO, true, ROUND_TRIP)).contains(ofSeconds(7));
  }

  @Test
  void localDelayAddsWritingAndApplyingAndExpiresAfterSixSamples() {
    CompletableFuture<Void> backlog = new CompletableFuture<>();
    assertThat(delays.sample(backlog, Duration.ZERO, false, ROUND_TRIP)).isEmpty();
    operation(delays::onWrite, ofMillis(300));
    backlog.complete(null);

    for (int i = 0; i < 6; i++) {
      assertThat(sample()).isEmpty();
      assertThat(delays.local()).isEqualTo(ofMillis(600));
    }
    assertThat(sample()).isEmpty();
    assertThat(delays.local()).isZero();
  }

  @Test
  void localDelayIncludesAnApplyBetweenTwoSamples() {
    assertThat(delays.sample(NO_BACKLOG, ofMillis(200), false, ROUND_TRIP)).isEmpty();

    assertThat(delays.local()).isEqualTo(ofMillis(200));
  }
}
