package io.varve.statemachine.core;

import static io.varve.statemachine.core.TestLog.append;
import static io.varve.statemachine.core.TestLog.event;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.features.Capability;
import io.varve.proto.replicated.v1.Activation;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.Filter;
import io.varve.proto.v1.FilterItem;
import io.varve.statemachine.EventCursor;
import io.varve.statemachine.LogReader.Direction;
import io.varve.statemachine.StoreOptions;
import io.varve.statemachine.StoreStatistics;
import io.varve.statemachine.audit.StoreAudit;
import io.varve.statemachine.store.restore.RestorePoint;
import io.varve.statemachine.store.restore.RestoredStore;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Posting lists in blocks, with tails in memory, are equivalent to one row per position. */
class ListBlocksTest {
  /** Tails are written every few entries. */
  private static final StoreOptions SMALL =
      StoreOptions.builder().writeBufferBytes(256 << 10).build();

  @TempDir private Path directory;

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  @Tag("integration")
  void activatingIndexBlocksDoesNotChangeOutcomes(int level) {
    Command activation =
        Command.newBuilder()
            .setFormat(Capability.INDEX_BLOCKS.level())
            .setActivation(Activation.getDefaultInstance())
            .build();
    RandomCommands commands = new RandomCommands(level);
    try (TestLog rows = TestLog.open(directory.resolve("rows"));
        TestLog blocks = TestLog.open(directory.resolve("blocks"), SMALL)) {
      rows.found(500, 12, level);
      blocks.found(500, 12, level);
      for (int i = 0; i < 600; i++) {
        if (i == 200) {
          blocks.apply(activation);
        }
        Append[] entry = commands.entry(rows.reader().head());
        assertThat(blocks.append(entry)).isEqualTo(rows.append(entry));
      }
    }
    assertThat(StoreAudit.run(directory.resolve("blocks")).problems()).isEmpty();
  }

  @Test
  void indexHasOneRowPerPositionOnlyBelowTheBlocksLevel() {
    assertThat(rows(Capability.RECORDED_TIMES.level())).containsExactly(200L, 200L, 200L);
    assertThat(rows(Capability.INDEX_BLOCKS.level())).containsExactly(2L, 2L, 2L);
  }

  private List<Long> rows(int level) {
    try (TestLog log = TestLog.foundedAt(directory.resolve("level-" + level), level)) {
      log.append(appendsWithIds(200));
      log.reopen();
      return log.reader().statistics().columnFamilies().stream()
          .filter(column -> Set.of("appends", "by_source", "labels").contains(column.name()))
          .map(StoreStatistics.ColumnFamily::estimatedKeys)
          .toList();
    }
  }

  private static Append[] appendsWithIds(int appends) {
    return IntStream.rangeClosed(1, appends)
        .mapToObj(i -> TestLog.withId(new UUID(1, i), 0, append(event("s", "T"))))
        .toArray(Append[]::new);
  }

  @Test
  void checkpointWithoutTailsRestoresToTheMiddleOfABlock() {
    Path copy = directory.resolve("copy");
    try (TestLog log = TestLog.founded(directory.resolve("store"))) {
      log.append(appendsWithIds(200));
      log.core().checkpoint(copy);
    }
    RestoredStore.begin(copy, SMALL, RestorePoint.at(150), TestLog.IDENTITY);
    assertThat(StoreAudit.run(copy).problems()).isEmpty();
    try (TestLog log = TestLog.open(copy)) {
      assertThat(log.reader().version("s")).isEqualTo(150);
      assertThat(log.appended(appendsWithIds(151)[149]).replayed()).isTrue();
      assertThat(log.appended(appendsWithIds(151)[150]).replayed()).isFalse();
    }
  }

  @Test
  void readersMissNothingWhileTailsAreWritten() {
    Filter all =
        Filter.newBuilder().addAnyOf(FilterItem.newBuilder().setSource("s").addTypes("T")).build();
    try (TestLog log = TestLog.open(directory, SMALL)) {
      log.found(1_000, 1_000);
      CompletableFuture<Void> writing =
          CompletableFuture.runAsync(() -> {
            for (int i = 0; i < 10_000; i++) {
              log.append(append(event("s", "T"), event("s", "T")));
            }
          });
      try {
        do {
          long next = Math.max(1, log.reader().head() - 40);
          try (EventCursor cursor = log.reader().filter(all, next, Direction.FORWARD)) {
            for (var event = cursor.next(); event.isPresent(); event = cursor.next()) {
              assertThat(event.get().position()).isEqualTo(next++);
            }
            assertThat(next - 1).isEqualTo(cursor.head());
          }
        } while (!writing.isDone());
      } finally {
        writing.join();
      }
    }
  }
}
