package io.varve.statemachine.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.replicated.v1.AppendBatch;
import io.varve.proto.v1.Append;
import io.varve.statemachine.AppendOutcome;
import io.varve.statemachine.AppendOutcome.Appended;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Measures opening a store of 1,000,000 appends with ids, which rebuilds the deduplication index,
 * and checks that retries are deduplicated right afterwards.
 */
class RestartBench {

  private static final int EVENTS = 1_000_000;
  private static final int ROUNDS = 5;

  /** The store's share of a node's five-second startup budget. */
  private static final double MAX_SECONDS = 2;

  @Test
  void millionEventStoreOpensWithinBudgetAndDeduplicatesRetries() {
    List<Double> seconds = secondsToOpen(EVENTS);
    System.out.println("opening, in seconds: " + seconds);
    assertThat(seconds).allSatisfy(opening -> assertThat(opening).isLessThan(MAX_SECONDS));
  }

  static List<Double> secondsToOpen(int events) {
    try (StoredLog log = new StoredLog(events)) {
      List<Double> seconds = new ArrayList<>();
      for (int round = 0; round < ROUNDS; round++) {
        seconds.add(log.reopen() / 1e9);
        for (long position : new long[] {1, 2, events / 2, events - 1, events}) {
          assertReplayed(log, position);
          assertThat(log.head()).isEqualTo(events);
        }
      }
      return seconds;
    }
  }

  private static void assertReplayed(StoredLog log, long position) {
    Append again =
        StoredLog.withId(position, Append.newBuilder().addEvents(StoredLog.event(position)));
    AppendOutcome outcome = log.apply(AppendBatch.newBuilder().addAppends(again)).get(0);
    assertThat(outcome)
        .isInstanceOfSatisfying(
            Appended.class,
            appended -> {
              assertThat(appended.replayed()).isTrue();
              assertThat(appended.firstPosition()).isEqualTo(position);
            });
  }
}
