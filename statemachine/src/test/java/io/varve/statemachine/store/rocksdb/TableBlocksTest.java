package io.varve.statemachine.store.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.statemachine.CheckedFile;
import io.varve.statemachine.CorruptStoreException;
import io.varve.statemachine.core.BitFlip;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.EnvOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileWriter;

/** A table without a checksum of the whole file, as earlier releases wrote them. */
class TableBlocksTest {

  private static final int KEYS = 5_000;

  @TempDir Path root;
  private Path table;
  private CheckedFile file;

  @BeforeEach
  void write() throws RocksDBException {
    RocksDB.loadLibrary();
    table = root.resolve("000001.sst");
    file = new TableBlocks(table);
    try (EnvOptions environment = new EnvOptions();
        Options options = new Options();
        SstFileWriter writer = new SstFileWriter(environment, options)) {
      writer.open(table.toString());
      for (long key = 0; key < KEYS; key++) {
        writer.put(Keys.of(key), Keys.of(key * 31, key * 37));
      }
      writer.finish();
    }
  }

  @Test
  void detectsBitFlipsInDataBlocks() throws IOException {
    // The table's entries come first in the file; without a filter, nearly all of it is entries.
    long entries = Files.size(table) * 9 / 10;
    SplittableRandom random = new SplittableRandom(29);
    for (int flip = 0; flip < 20; flip++) {
      long bit = random.nextLong(entries * Byte.SIZE);
      BitFlip.at(table, bit);
      assertThatThrownBy(() -> file.check(read -> {}))
          .as("bit %s", bit)
          .isInstanceOf(CorruptStoreException.class)
          .hasMessageContaining(table.toString());
      BitFlip.at(table, bit);
    }
    AtomicLong read = new AtomicLong();
    file.check(read::addAndGet);
    assertThat(read.get()).isBetween(entries / 2, entries * 2);
  }

  /** A directory can be opened as a file but not read, which simulates a bad sector. */
  @Test
  void unreadableFileIsReportedAsCorrupt() throws IOException {
    Files.delete(table);
    Files.createDirectory(table);
    assertThatThrownBy(() -> file.check(read -> {})).isInstanceOf(CorruptStoreException.class);
  }

  @Test
  void deletedFileIsNotReportedAsCorrupt() throws IOException {
    Files.delete(table);
    assertThatThrownBy(() -> file.check(read -> {})).isInstanceOf(NoSuchFileException.class);
  }
}
