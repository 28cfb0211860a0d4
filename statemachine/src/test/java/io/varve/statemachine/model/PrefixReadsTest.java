package io.varve.statemachine.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.v1.Append;
import io.varve.proto.v1.Filter;
import io.varve.proto.v1.FilterItem;
import io.varve.statemachine.EventCursor;
import io.varve.statemachine.GapMarkers;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.LogReader.Direction;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.condition.FilterMatcher;
import io.varve.statemachine.core.TestLog;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Each page of a prefix read equals the filtered log, which changes between the pages. */
class PrefixReadsTest {
  /** Three sources, 40, 600, most of the log, none, and some that overlap. */
  private static final List<List<String>> PREFIXES =
      List.of(
          List.of("few/"),
          List.of("some/"),
          List.of("many/"),
          List.of("rest/"),
          List.of("none/"),
          List.of("some/1", "few/", "some/", "many/59"));

  private static final List<Filter> FILTERS =
      List.of(
          Filter.getDefaultInstance(),
          TestLog.filter(TestLog.types("A"), FilterItem.newBuilder().addTags("rare").build()));

  @TempDir private Path directory;
  private Random random;

  @ParameterizedTest
  @ValueSource(longs = 1)
  void pagesEqualTheFilteredLog(long seed) {
    random = new Random(seed);
    try (TestLog log = TestLog.foundedAt(directory, 4)) {
      append(log, 12_000);
      // Moves the lists from memory to the store.
      log.reopen();
      append(log, 8_000);
      for (List<String> prefixes : PREFIXES) {
        for (Filter filter : FILTERS) {
          for (Direction direction : Direction.values()) {
            readInPages(log, prefixes, filter, direction);
          }
        }
      }
      assertThat(log.reader().gone().expired()).isPositive();
      assertThat(log.reader().gone().erased()).isPositive();
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {2, 3})
  @Tag("integration")
  void pagesEqualTheFilteredLogOnRemainingSeeds(long seed) {
    pagesEqualTheFilteredLog(seed);
  }

  private void readInPages(TestLog log, List<String> prefixes, Filter filter, Direction direction) {
    LogReader reader = log.reader();
    long offset = random.nextInt(3_000);
    long from = direction == Direction.FORWARD ? offset : reader.head() + 10 - offset;
    int limit = prefixes.contains("rest/") ? 5_000 : 400;
    while (true) {
      List<StoredEvent> page = new ArrayList<>();
      long end = readPage(reader.under(prefixes, filter, from, direction), limit, page);
      assertThat(
              page.stream()
                  .filter(event -> filter.getAnyOfCount() == 0 || !event.isMissing())
                  .map(PrefixReadsTest::comparable))
          .as("%s %s from %d", prefixes, direction, from)
          .isEqualTo(expected(reader, prefixes, filter, direction, from, end));
      if (end < 0) {
        return;
      }
      from = end + direction.step();
      change(log);
    }
  }

  /** Returns the last position that the page covers, or −1 if it is the last page. */
  private long readPage(EventCursor cursor, int limit, List<StoredEvent> page) {
    try (cursor) {
      for (int size = 1 + random.nextInt(limit); page.size() < size; ) {
        if (cursor.look()) {
          Optional<StoredEvent> next = cursor.next();
          if (next.isEmpty()) {
            return -1;
          }
          page.add(next.get());
        } else if (random.nextBoolean()) {
          return cursor.lookedAt();
        }
      }
      return page.get(page.size() - 1).position();
    }
  }

  /**
   * Compares gap markers by position: a prefix read's is at the first gap and covers later ones.
   */
  private static Object comparable(StoredEvent event) {
    return event.isMissing() ? event.position() : event;
  }

  private static List<Object> expected(
      LogReader reader,
      List<String> prefixes,
      Filter filter,
      Direction direction,
      long from,
      long end) {
    boolean unfiltered = filter.getAnyOfCount() == 0;
    Predicate<StoredEvent> matches =
        unfiltered ? event -> true : new FilterMatcher(filter)::matches;
    long newestExpired = prefixes.stream().mapToLong(reader::newestExpired).max().orElseThrow();
    List<Object> events = new ArrayList<>();
    boolean needsMarker = unfiltered;
    try (EventCursor all = reader.log(from, direction)) {
      for (Optional<StoredEvent> next = all.next(); next.isPresent(); next = all.next()) {
        StoredEvent event = next.get();
        if (end >= 0 && direction.comesBefore(end, event.position())) {
          break;
        }
        if (event.isMissing()
            ? needsMarker && GapMarkers.firstPosition(event) <= newestExpired
            : prefixes.stream().anyMatch(event.source()::startsWith) && matches.test(event)) {
          events.add(comparable(event));
          needsMarker &= !event.isMissing();
        }
      }
    }
    return events;
  }

  private void change(TestLog log) {
    long first = 1L + random.nextInt((int) log.reader().head() - 20);
    List<Long> positions = LongStream.range(first, first + 1 + random.nextInt(20)).boxed().toList();
    switch (random.nextInt(3)) {
      case 0 -> append(log, 30);
      case 1 -> log.apply(Planner.expire(log.reader().stretches(positions, Long.MAX_VALUE)));
      default -> log.apply(Planner.erase(log.reader(), positions, TestLog.RECORDED));
    }
  }

  private void append(TestLog log, int count) {
    for (int left = count; left > 0; left -= 500) {
      Append.Builder append = Append.newBuilder();
      for (int i = 0; i < Math.min(left, 500); i++) {
        String tag = random.nextInt(50) == 0 ? "rare" : "usual";
        append.addEvents(TestLog.event(source(), random.nextBoolean() ? "A" : "B", tag));
      }
      log.appended(append.build());
    }
  }

  private String source() {
    int percent = random.nextInt(100);
    if (percent < 12) {
      return "few/" + random.nextInt(3);
    }
    if (percent < 14) {
      return "some/" + random.nextInt(40);
    }
    return percent < 19 ? "many/" + random.nextInt(600) : "rest/" + random.nextInt(200);
  }
}
