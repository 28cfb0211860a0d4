package io.varve.statemachine.scrub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.statemachine.CheckedFile;
import io.varve.statemachine.CorruptStoreException;
import io.varve.statemachine.StoreOptions;
import io.varve.statemachine.core.BitFlip;
import io.varve.statemachine.core.StoreCore;
import io.varve.statemachine.snapshot.Entries;
import io.varve.statemachine.snapshot.SnapshotDirectory;
import io.varve.statemachine.store.LogStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The checksums of store and snapshot files detect bit flips. */
class CheckedFilesTest {

  private static final int FLIPS_PER_FILE = 8;

  @TempDir Path root;
  private StoreCore core;

  @BeforeEach
  void fill() {
    core = StoreCore.open(root.resolve("store"), StoreOptions.defaults());
    Entries.fill(core, 2_000);
    core.flush();
  }

  @AfterEach
  void close() {
    core.close();
  }

  private static void check(CheckedFile file) throws IOException {
    file.check(read -> {});
  }

  /** Asserts that random bit flips are reported with the file's directory, and undoes them. */
  private static void assertFindsEveryFlip(CheckedFile file, Path damaged) throws IOException {
    SplittableRandom random = new SplittableRandom(17);
    long bits = Files.size(damaged) * Byte.SIZE;
    for (int flip = 0; flip < FLIPS_PER_FILE; flip++) {
      long bit = random.nextLong(bits);
      BitFlip.at(damaged, bit);
      assertThatThrownBy(() -> check(file))
          .as("bit %s of %s", bit, damaged)
          .isInstanceOf(CorruptStoreException.class)
          .hasMessageContaining(damaged.getParent().toString());
      BitFlip.at(damaged, bit);
    }
    check(file);
  }

  @Test
  void detectsBitFlipsInSstFilesOfOpenStore() throws IOException {
    List<CheckedFile> tables = core.reader().files();
    assertThat(tables).hasSizeGreaterThan(4).allMatch(FileChecksum.class::isInstance);
    for (CheckedFile table : tables) {
      assertFindsEveryFlip(table, table.path());
    }
  }

  @Test
  void detectsBitFlipsInSnapshotFiles() throws IOException {
    SnapshotDirectory directory = SnapshotDirectory.open(root.resolve("sm"), root.resolve("tmp"));
    Path checkpoint = directory.prepare(1, 2_000);
    core.checkpoint(checkpoint);
    directory.complete(1, 2_000, LogStore.tables(checkpoint));
    Path snapshot = directory.publish(1, 2_000).directory();

    List<CheckedFile> files = SnapshotDirectory.files(root.resolve("sm"));

    try (Stream<Path> onDisk = Files.list(snapshot)) {
      assertThat(files)
          .extracting(CheckedFile::path)
          .containsExactlyInAnyOrderElementsOf(onDisk.toList());
    }
    for (CheckedFile file : files) {
      if (!file.path().endsWith("CHECKSUMS") && Files.size(file.path()) > 0) {
        assertFindsEveryFlip(file, file.path());
      }
    }
  }

  @Test
  void detectsBitFlipsInSnapshotChecksumFile() throws IOException {
    SnapshotDirectory directory = SnapshotDirectory.open(root.resolve("sm"), root.resolve("tmp"));
    Path checkpoint = directory.prepare(1, 2_000);
    core.checkpoint(checkpoint);
    directory.complete(1, 2_000, LogStore.tables(checkpoint));
    Path list = directory.publish(1, 2_000).directory().resolve("CHECKSUMS");
    SplittableRandom random = new SplittableRandom(19);
    for (int flip = 0; flip < 60; flip++) {
      long bit = random.nextLong(Files.size(list) * Byte.SIZE);
      BitFlip.at(list, bit);
      // A changed checksum or length fails the check of the file that it describes.
      assertThatThrownBy(
              () -> {
                for (CheckedFile file : SnapshotDirectory.files(root.resolve("sm"))) {
                  check(file);
                }
              })
          .as("bit %s", bit)
          .isInstanceOf(CorruptStoreException.class);
      BitFlip.at(list, bit);
    }
  }

  @Test
  void deletedFileIsNotReportedAsCorrupt() throws IOException {
    FileChecksum file = FileChecksum.of(Files.write(root.resolve("file"), new byte[100]));
    Files.delete(file.path());
    assertThatThrownBy(() -> check(file)).isInstanceOf(NoSuchFileException.class);
  }

  @Test
  void checkReadsWholeFileRegardlessOfBlockAlignment() throws IOException {
    for (int length : new int[] {0, 1, 4_095, 4_096, 4_097, 262_144, 262_145, 700_001}) {
      byte[] bytes = new byte[length];
      new SplittableRandom(length).nextBytes(bytes);
      FileChecksum file = FileChecksum.of(Files.write(root.resolve("file"), bytes));
      assertThat(file.bytes()).isEqualTo(length);
      AtomicLong read = new AtomicLong();
      file.check(read::addAndGet);
      assertThat(read).hasValue(length);

      Files.write(file.path(), new byte[length + 1]);
      assertThatThrownBy(() -> check(file))
          .isInstanceOf(CorruptStoreException.class)
          .hasMessageContaining(file.path().toString());
    }
  }

  @Test
  void progressListenerCanCancelCheck() throws IOException {
    FileChecksum file = FileChecksum.of(Files.write(root.resolve("file"), new byte[1 << 20]));
    AtomicLong read = new AtomicLong();
    assertThatThrownBy(() ->
            file.check(more -> {
              read.addAndGet(more);
              throw new CancellationException();
            }))
        .isInstanceOf(CancellationException.class);
    assertThat(read.get()).isLessThan(file.bytes());
  }
}
