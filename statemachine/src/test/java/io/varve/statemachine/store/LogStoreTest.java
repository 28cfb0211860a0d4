package io.varve.statemachine.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.statemachine.CorruptStoreException;
import io.varve.statemachine.StoreOptions;
import io.varve.statemachine.store.rocksdb.Batch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The workarounds for RocksDB's defaults. Settings are read back from its OPTIONS file. */
class LogStoreTest {
  private static final String EVENTS = "CFOptions \"events\"";
  private static final String LABELS = "CFOptions \"labels\"";

  @TempDir private Path directory;

  private List<String> options(String section) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      Path newest =
          files
              .filter(file -> file.getFileName().toString().matches("OPTIONS-\\d+"))
              .max(Comparator.naturalOrder())
              .orElseThrow();
      return Files.readAllLines(newest).stream()
          .map(String::strip)
          .dropWhile(line -> !line.equals("[" + section + "]"))
          .takeWhile(line -> !line.isEmpty())
          .toList();
    }
  }

  @Test
  void pausesAndResumesOnlyLeveledCompactions() throws IOException {
    try (LogStore store = LogStore.open(directory, StoreOptions.defaults())) {
      store.pauseCompactions(true);
      assertThat(options(EVENTS)).contains("disable_auto_compactions=true");
      assertThat(options(LABELS)).contains("disable_auto_compactions=false");

      store.pauseCompactions(false);
      assertThat(options(EVENTS)).contains("disable_auto_compactions=false");
    }
  }

  @Test
  void overridesCostlyDefaults() throws IOException {
    LogStore.open(directory, StoreOptions.defaults()).close();

    assertThat(options(LABELS)).contains("periodic_compaction_seconds=0", "ttl=0");
    assertThat(options(EVENTS)).contains("bottommost_file_compaction_delay=4294967295");
    assertThat(options("DBOptions"))
        .contains("max_file_opening_threads=1", "manifest_preallocation_size=65536");
  }

  @Test
  void eventsHavePartitionedFiltersAboveTheLastLevel() throws IOException {
    LogStore.open(directory, StoreOptions.defaults()).close();

    assertThat(options("CFOptions \"events\"")).contains("optimize_filters_for_hits=true");
    assertThat(options("TableOptions/BlockBasedTable \"events\""))
        .contains("partition_filters=true")
        .doesNotContain("filter_policy=nullptr");
  }

  @Test
  void largeBlockStaysInTheCache() {
    int bytes = 2 << 20;
    try (LogStore store = LogStore.open(directory, StoreOptions.defaults())) {
      Batch batch = new Batch();
      store.defaultLog().events().put(batch, 1, bytes).skip(bytes);
      store.write(batch);
      store.flush();

      assertThat(store.defaultLog().events().find(1)).hasSize(bytes);
      assertThat(store.statistics().blockCacheBytes()).isGreaterThan(bytes);
    }
  }

  @Test
  void missingManifestIsCorruption() throws IOException {
    LogStore.open(directory, StoreOptions.defaults()).close();
    Files.writeString(directory.resolve("CURRENT"), "MANIFEST-999999\n");

    assertThatThrownBy(() -> LogStore.open(directory, StoreOptions.defaults()).close())
        .isInstanceOf(CorruptStoreException.class);
  }

  @Test
  void readOnlyOpenCreatesNoFile() throws IOException {
    LogStore.open(directory, StoreOptions.defaults()).close();
    Files.delete(directory.resolve("LOG"));
    String[] before = directory.toFile().list();

    LogStore.openReadOnly(directory).close();

    assertThat(directory.toFile().list()).containsExactlyInAnyOrder(before);
  }
}
