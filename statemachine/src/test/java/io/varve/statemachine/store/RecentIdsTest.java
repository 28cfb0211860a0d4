package io.varve.statemachine.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.statemachine.StoreOptions;
import io.varve.statemachine.store.column.AppendRow;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class RecentIdsTest {
  /** A generation has 1,024 ids and 64 logs. */
  private final RecentIds ids =
      new RecentIds(StoreOptions.builder().nameCacheBytes(65_536).build());

  @Test
  void rulesOutNewIdsSinceTheFirstAppendOfTheirLog() {
    add(1, 101, 200);

    assertThat(ids.upperBound(1, 0, -1, 200)).isEqualTo(100);
    assertThat(ids.upperBound(1, 0, 150, 200)).isEqualTo(200);
    assertThat(ids.upperBound(2, 0, -1, 70)).as("a log without recent appends").isEqualTo(70);
  }

  @Test
  void keepsTwoGenerationsAndNeverRulesOutAnAddedId() {
    add(1, 1, 2_500);

    assertThat(ids.upperBound(1, 0, -1, 2_500)).isEqualTo(1_024);
    assertThat(LongStream.rangeClosed(1, 2_500))
        .allMatch(position -> ids.upperBound(1, 0, position, 2_500) >= position);
  }

  @Test
  void rulesNothingOutInLogsBeyondItsLimit() {
    for (int log = 1; log <= 65; log++) {
      add(log, 11, 12);
    }

    assertThat(ids.upperBound(64, 0, -1, 12)).isEqualTo(10);
    assertThat(ids.upperBound(65, 0, -1, 12)).isEqualTo(12);
  }

  /** Adds appends of one event, whose ids are their positions. */
  private void add(int log, long from, long to) {
    LongStream.rangeClosed(from, to)
        .forEach(position -> ids.add(log, new AppendRow(position, 0, position, 1, 1, 1)));
  }
}
