package io.varve.statemachine.store.compaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.statemachine.CheckedFile;
import io.varve.statemachine.StoreOptions;
import io.varve.statemachine.condition.LabelKind;
import io.varve.statemachine.store.LogStore;
import io.varve.statemachine.store.StoreView;
import io.varve.statemachine.store.column.EventsColumn;
import io.varve.statemachine.store.column.Label;
import io.varve.statemachine.store.rocksdb.Batch;
import io.varve.statemachine.store.rocksdb.Column;
import io.varve.statemachine.store.rocksdb.Family;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/** Slices, on a store whose tables and levels are a 256th of their real size. */
class StoreRewriterTest {
  private static final long TABLE_BYTES = 256 << 10;
  private static final int EVENTS = 4_000;
  private static final int EVENT_BYTES = 4 << 10;
  private static final String MARKER = "Zq8xW3vK7pLm2RtY9bNc4HdF";
  private static final TableRange ALL_EVENTS = TableRange.events(0, 1, EVENTS);

  @TempDir private Path directory;
  private LogStore store;
  private StoreRewriter rewriting;

  @BeforeEach
  void fill() throws RocksDBException {
    store = LogStore.open(directory, StoreOptions.defaults());
    Family events = store.families().get(EventsColumn.NAME);
    events
        .db()
        .setOptions(
            events.handle(),
            MutableColumnFamilyOptions.builder()
                .setTargetFileSizeBase(TABLE_BYTES)
                .setMaxBytesForLevelBase(4 * TABLE_BYTES)
                .setDisableAutoCompactions(true)
                .build());
    Random random = new Random(1);
    for (int position = 1; position <= EVENTS; position++) {
      byte[] record = new byte[EVENT_BYTES];
      random.nextBytes(record);
      if (position % 50 == 0) {
        System.arraycopy(MARKER.getBytes(StandardCharsets.US_ASCII), 0, record, 0, MARKER.length());
      }
      put(position, record);
    }
    rewriting = new StoreRewriter(store, TABLE_BYTES / 4);
    rewriting.everything();
  }

  @AfterEach
  void close() {
    rewriting.close();
    store.close();
  }

  private void put(long position, byte[] record) {
    Batch batch = new Batch();
    store.defaultLog().events().put(batch, position, record.length).write(record);
    store.write(batch);
  }

  private List<Path> tables() {
    return store.files().stream().map(CheckedFile::path).toList();
  }

  /** Rewrites a slice, and returns the size of the new tables. */
  private long rewrite(RewriteSlice slice) {
    List<Path> before = tables();
    rewriting.rewrite(slice);
    return tables().stream()
        .filter(table -> !before.contains(table))
        .mapToLong(table -> table.toFile().length())
        .sum();
  }

  private boolean hasMarker() throws IOException {
    for (Path table : tables()) {
      if (Files.readString(table, StandardCharsets.ISO_8859_1).contains(MARKER)) {
        return true;
      }
    }
    return false;
  }

  @Test
  @Tag("integration")
  void obsoleteTablesAreDeletedAfterConcurrentLookups() {
    Family events = store.families().get(EventsColumn.NAME);
    List<byte[]> keys = LongStream.rangeClosed(1, EVENTS).mapToObj(EventsColumn::key).toList();
    for (int round = 0; round < 5; round++) {
      put(1, new byte[1]);
      CompletableFuture<Void> rewritten =
          CompletableFuture.runAsync(
              () -> rewriting.rewrite(rewriting.plan(TableRange.events(0, 1, 1), Long.MAX_VALUE)));
      while (!rewritten.isDone()) {
        Column.run(
            () -> events.db().multiGetAsList(Collections.nCopies(EVENTS, events.handle()), keys));
      }
      rewritten.join();

      assertThat(rewriting.deleteObsoleteFiles(rewriting.unusedFiles())).isTrue();
      assertThat(rewriting.unusedFiles()).isEmpty();
    }
  }

  @Test
  @Tag("integration")
  void obsoleteTablesRemainUntilTheirIteratorCloses() {
    Family events = store.families().get(EventsColumn.NAME);
    RocksIterator reader = events.db().newIterator(events.handle());
    Set<Path> unused;
    try (reader) {
      put(1, new byte[1]);
      rewrite(rewriting.plan(TableRange.events(0, 1, 1), Long.MAX_VALUE));
      unused = rewriting.unusedFiles();
      assertThat(rewriting.deleteObsoleteFiles(unused)).isFalse();
    }
    assertThat(rewriting.deleteObsoleteFiles(unused)).isTrue();
    assertThat(unused).noneMatch(Files::exists);
  }

  @Test
  void slicesStayWithinTheBudgetAndTogetherRemoveEveryOldValue() throws IOException {
    for (int position = 50; position <= EVENTS; position += 50) {
      put(position, new byte[1]);
    }
    assertThat(hasMarker()).isTrue();
    long budget = 8 * TABLE_BYTES;

    for (Optional<TableRange> rest = Optional.of(ALL_EVENTS); rest.isPresent(); ) {
      RewriteSlice slice = rewriting.plan(rest.get(), budget);
      assertThat(slice.bytes()).isBetween(rewrite(slice), budget);
      rest = slice.rest();
    }

    assertThat(hasMarker()).isFalse();
  }

  @Test
  @Tag("integration")
  void cheapestSliceIsPlannedIfNoneFits() {
    assertThat(rewriting.plan(ALL_EVENTS, 1).bytes()).isBetween(TABLE_BYTES, 2 * TABLE_BYTES);
  }

  @Test
  @Tag("integration")
  void tablesWithoutLiveRowsNeedNoSpace() {
    Batch batch = new Batch();
    store
        .defaultLog()
        .events()
        .deleteRange(batch, EventsColumn.key(1), EventsColumn.key(EVENTS / 2));
    store.write(batch);

    RewriteSlice slice = rewriting.plan(ALL_EVENTS, 3 * TABLE_BYTES);

    assertThat(slice.bytes()).isBetween(rewrite(slice), 3 * TABLE_BYTES);
    assertThat(store.eventBytes()).isLessThan(EVENTS * EVENT_BYTES * 6L / 10);
  }

  @Test
  @Tag("integration")
  void newManifestOmitsTheKeysOfDeletedTables() throws IOException {
    Label label = new Label(LabelKind.TAG, MARKER);
    Batch batch = new Batch();
    store.defaultLog().names().put(batch, label, 1);
    store.write(batch);
    store.flush();
    batch.clear();
    store.defaultLog().names().delete(batch, label);
    store.write(batch);
    rewriting.everything();
    assertThat(manifest()).contains(MARKER);

    rewriting.manifest();

    assertThat(manifest()).doesNotContain(MARKER);
  }

  private String manifest() throws IOException {
    String name = Files.readString(directory.resolve("CURRENT")).strip();
    return Files.readString(directory.resolve(name), StandardCharsets.ISO_8859_1);
  }

  @Test
  @Tag("integration")
  void onlyOlderSnapshotsHoldBackARewrite() {
    StoreView older = new StoreView(store);
    put(1, new byte[1]);
    StoreView newer = new StoreView(store);
    try (newer;
        StoreRewriter later = new StoreRewriter(store)) {
      try (older) {
        assertThat(later.isHeldByReaders()).isTrue();
      }
      assertThat(later.isHeldByReaders()).isFalse();
    }
  }
}
