package io.varve.statemachine.store.index;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TailTableTest {
  private static final int POSITIONS = 200_000;

  @ParameterizedTest
  @ValueSource(ints = {1, 100, 50_000})
  void concurrentReaderSeesAllEarlierAddsWhileTableGrows(int lists) {
    TailTable table = new TailTable();
    AtomicInteger added = new AtomicInteger();
    CompletableFuture<Void> writer =
        CompletableFuture.runAsync(() -> {
          for (int position = 0; position < POSITIONS; position++) {
            table.add(position % lists, 7, position);
            added.incrementAndGet();
          }
        });
    SplittableRandom random = new SplittableRandom(lists);
    while (!writer.isDone()) {
      if (added.get() > 0) {
        int position = random.nextInt(added.get());
        ListBlock tail = Objects.requireNonNull(table.get(position % lists));
        assertThat(tail.countUpTo(position)).isEqualTo(position / lists + 1);
        assertThat(tail.get(tail.size() - 1))
            .isEqualTo(position % lists + (tail.size() - 1L) * lists);
        assertThat(table.get((long) lists + position)).isNull();
      }
    }
    writer.join();

    List<Long> visited = new ArrayList<>();
    table.forEach((list, tail) -> {
      visited.add(list);
      assertThat(tail.start()).isEqualTo(7);
      assertThat(tail.size()).isEqualTo(POSITIONS / lists);
    });
    assertThat(visited).hasSize(lists).isSorted();
    assertThat(table.successor().get(0)).isNull();
  }
}
