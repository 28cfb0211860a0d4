package io.varve.client.internal.aggregates;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.client.AppendRequest;
import io.varve.client.AppendResult;
import io.varve.client.ExpectedVersion;
import io.varve.client.NewEvent;
import io.varve.client.RealNode;
import io.varve.client.RealNodes;
import io.varve.client.RetryPolicy;
import io.varve.client.UnavailableException;
import io.varve.client.VarveClient;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AttemptsTest {
  @RegisterExtension static final RealNodes NODES = new RealNodes();

  private final VarveClient client = NODES.of(getClass()).client();
  private final Turns turns = new Turns((turn, nanos) -> {});
  private final String source = RealNode.unique("source");
  private int runs;

  private AppendRequest expecting(long version) {
    return AppendRequest.of(
        List.of(NewEvent.builder(source, "T").build()),
        List.of(ExpectedVersion.exactly(source, version)));
  }

  /** Returns the number of the last attempt. */
  private int execute(VarveClient client, RetryPolicy policy, long version) {
    try (Attempts attempts = new Attempts(client, turns, Optional.of(policy))) {
      return attempts.execute(() ->
          attempts.decide(states -> {
            runs++;
            return new Run.Append<>(
                expecting(version),
                (response, attempt) -> {
                  assertThat(response instanceof AppendResult.Conflict).isEqualTo(version > 0);
                  return attempt;
                });
          }));
    }
  }

  @ParameterizedTest
  @CsvSource({"1, 7, 1", "3, 7, 3", "3, 0, 1"})
  void retriesOnlyConflictsUpToMaxAttempts(int allowed, long version, int expected) {
    assertThat(execute(client, RetryPolicy.defaults().withMaxAttempts(allowed), version))
        .isEqualTo(expected)
        .isEqualTo(runs);
    assertThat(turns.isIdle()).isTrue();
  }

  @Test
  void waitForATurnEndsAtTheDeadlineAndUsesNoAttempt() {
    var _ = turns.take(client.logName(), expecting(0), 1);
    try (VarveClient brief =
            VarveClient.builder()
                .target(NODES.of(getClass()).address())
                .deadline(Duration.ofMillis(20))
                .build();
        Attempts attempts = new Attempts(brief, turns, Optional.of(RetryPolicy.defaults()))) {
      assertThat(attempts.wouldOvertake(expecting(0))).isTrue();

      attempts.pause(Attempts.Next.RUN_IN_TURN, expecting(0)).join();
      attempts.pause(Attempts.Next.RUN_AFTER_DELAY, expecting(0)).join();

      assertThat(attempts.wouldOvertake(expecting(0))).isFalse();
      assertThat(attempts.number()).isEqualTo(1);
    }
  }

  @Test
  void interruptEndsTheWait() {
    var _ = turns.take(client.logName(), expecting(0), 1);
    Thread.currentThread().interrupt();

    assertThatThrownBy(() -> execute(client, RetryPolicy.defaults(), 0))
        .isInstanceOf(UnavailableException.class)
        .hasMessageContaining("interrupted while waiting for the next attempt");
    assertThat(Thread.interrupted()).isTrue();
  }
}
