package io.varve.statemachine.store.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.statemachine.LogReader.Direction;
import io.varve.statemachine.condition.Walk;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Random;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Compares a filter's matches with a full scan. */
class FilterWalkTest {

  private static final int LAST = 200;

  private static Walk walk(NavigableSet<Long> stops, Direction direction) {
    return position -> {
      Long stop = direction == Direction.FORWARD ? stops.ceiling(position) : stops.floor(position);
      return stop == null ? Walk.NONE : stop;
    };
  }

  @ParameterizedTest
  @EnumSource(Direction.class)
  void findsEveryMatchRegardlessOfStepBudget(Direction direction) {
    boolean forward = direction == Direction.FORWARD;
    int pauses = 0;
    for (int run = 0; run < 2_000; run++) {
      Random random = new Random(run);
      List<List<NavigableSet<Long>>> items = new ArrayList<>();
      for (int i = random.nextInt(3); i >= 0; i--) {
        List<NavigableSet<Long>> labels = new ArrayList<>();
        for (int j = random.nextInt(3); j >= 0; j--) {
          int one = 1 + random.nextInt(6);
          NavigableSet<Long> stops = new TreeSet<>();
          LongStream.rangeClosed(1, LAST).filter(p -> random.nextInt(one) == 0).forEach(stops::add);
          labels.add(stops);
        }
        items.add(labels);
      }
      List<Long> expected = new ArrayList<>();
      for (long i = 1; i <= LAST; i++) {
        long position = forward ? i : LAST + 1 - i;
        if (items.stream()
            .anyMatch(item -> item.stream().allMatch(stops -> stops.contains(position)))) {
          expected.add(position);
        }
      }

      FilterWalk walk =
          new FilterWalk(
              items.stream()
                  .map(item -> item.stream().map(stops -> walk(stops, direction)).toList())
                  .toList(),
              direction,
              1 + random.nextInt(20));
      List<Long> found = new ArrayList<>();
      long position = forward ? 1 : LAST;
      while (position >= 1) {
        boolean known = walk.seek(position);
        if (!known) {
          pauses++;
          assertThat(walk.position()).isNotEqualTo(position);
          position = walk.position();
        } else if (walk.position() == Walk.NONE) {
          break;
        } else {
          found.add(walk.position());
          position = walk.position() + (forward ? 1 : -1);
        }
      }
      assertThat(found).as("run %s", run).isEqualTo(expected);
    }
    assertThat(pauses).isGreaterThan(1_000);
  }
}
