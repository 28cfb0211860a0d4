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
    return delays.sample(NO_BACKLOG, Duration.ZERO, false);
  }

  @Test
  void sampleIsTheTimeWeightedMeanOfTheProposalsSinceTheLastOne() {
    operation(delays::onProposal, ofMillis(10));
    operation(delays::onProposal, ofMillis(30));

    assertThat(sample()).contains(ofMillis(25));
    assertThat(sample()).isEmpty();
  }

  @Test
  void hungProposalCountsFromItsStartAndIsReportedAfterTenSeconds() {
    CompletableFuture<Void> hung = new CompletableFuture<>();
    delays.onProposal(hung);
    operation(delays::onProposal, ofSeconds(10));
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
    delays.onProposal(first);
    now = now.plusSeconds(1);
    delays.onProposal(new CompletableFuture<>());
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
    assertThat(delays.sample(NO_BACKLOG, Duration.ZERO, true)).contains(Duration.ZERO);
    now = now.plusSeconds(7);
    assertThat(delays.sample(NO_BACKLOG, Duration.ZERO, true)).contains(ofSeconds(7));

    assertThat(sample()).isEmpty();
    assertThat(delays.commitWait()).isZero();
  }

  @Test
  void blockedPipelineCountsAlthoughOtherProposalsCommit() {
    assertThat(delays.sample(NO_BACKLOG, Duration.ZERO, true)).contains(Duration.ZERO);
    now = now.plusSeconds(6);
    operation(delays::onProposal, ofSeconds(1));

    assertThat(delays.sample(NO_BACKLOG, Duration.ZERO, true)).contains(ofSeconds(7));
  }

  @Test
  void localDelayAddsWritingAndApplyingAndExpiresAfterSixSamples() {
    CompletableFuture<Void> backlog = new CompletableFuture<>();
    assertThat(delays.sample(backlog, Duration.ZERO, false)).isEmpty();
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
    assertThat(delays.sample(NO_BACKLOG, ofMillis(200), false)).isEmpty();

    assertThat(delays.local()).isEqualTo(ofMillis(200));
  }
}
