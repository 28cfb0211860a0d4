package io.varve.statemachine.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.v1.Append;
import io.varve.proto.v1.Filter;
import io.varve.statemachine.EventCursor;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.LogReader.Direction;
import io.varve.statemachine.StoreOptions;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.core.TestLog;
import io.varve.statemachine.store.read.CommittedLog;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Counts the store's lookups and iterator moves during prefix reads. */
class PrefixCostTest {
  private static final int EVENTS = 100_000;

  @TempDir private static Path directory;
  private static LogStore store;

  /** A team has 50 events in 5 sources, a region 1,000 in 500, and the rest a source each. */
  private static String source(int i) {
    if (i % 2_000 == 1) {
      return "team/" + i / 2_000 % 5;
    }
    return i % 100 == 0 ? "region/" + i / 100 % 500 : "order/" + i;
  }

  @BeforeAll
  static void fill() {
    try (TestLog log = TestLog.founded(directory)) {
      for (int i = 0; i < EVENTS; ) {
        Append.Builder append = Append.newBuilder();
        for (int j = 0; j < 1_000; j++) {
          append.addEvents(TestLog.event(source(i++), "T"));
        }
        log.append(append.build());
      }
    }
    store = LogStore.open(directory, StoreOptions.defaults());
  }

  @AfterAll
  static void close() {
    store.close();
  }

  private static long cost(String prefix, Direction direction, int pageSize, int expectedEvents) {
    LogReader reader = new CommittedLog(store.defaultLog());
    long before = store.entriesRead();
    long from = direction == Direction.FORWARD ? 1 : EVENTS;
    int events = 0;
    List<StoredEvent> page;
    do {
      try (EventCursor cursor =
          reader.under(List.of(prefix), Filter.getDefaultInstance(), from, direction)) {
        page =
            Stream.generate(cursor::next)
                .limit(pageSize)
                .takeWhile(Optional::isPresent)
                .map(Optional::orElseThrow)
                .toList();
      }
      events += page.size();
      from = page.isEmpty() ? 0 : page.get(page.size() - 1).position() + direction.step();
    } while (page.size() == pageSize);
    assertThat(events).isEqualTo(expectedEvents);
    return store.entriesRead() - before;
  }

  @ParameterizedTest
  @EnumSource
  void fewSourcesAreMergedWithoutAScan(Direction direction) {
    assertThat(cost("team/", direction, 1_000, 50)).isLessThan(200);
  }

  @ParameterizedTest
  @EnumSource
  void pagesShareOneMerge(Direction direction) {
    long atOnce = cost("region/", direction, 10_000, 1_000);

    assertThat(atOnce).isLessThan(EVENTS / 8);
    assertThat(cost("region/", direction, 20, 1_000)).isLessThan(atOnce * 3 / 2);
  }

  @Test
  void scanYieldsAlthoughItKeepsFindingMatches() {
    LogReader reader = new CommittedLog(store.defaultLog());
    try (EventCursor cursor =
        reader.under(List.of("region/"), Filter.getDefaultInstance(), 1, Direction.FORWARD)) {
      while (cursor.look()) {
        assertThat(cursor.next().orElseThrow().position()).isLessThan(6_000);
      }
    }
  }

  @Test
  void densePrefixCostsOnlyAScan() {
    assertThat(cost("order/", Direction.FORWARD, EVENTS, EVENTS - 1_050))
        .isBetween((long) EVENTS, EVENTS * 101L / 100);
  }
}
