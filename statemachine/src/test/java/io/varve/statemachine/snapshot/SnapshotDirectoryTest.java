package io.varve.statemachine.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Recovery from a kill at each step of taking or receiving a snapshot. */
class SnapshotDirectoryTest {

  @TempDir Path root;
  private Path published;
  private Path temporary;

  @BeforeEach
  void paths() {
    published = root.resolve("sm");
    temporary = root.resolve("tmp");
  }

  private SnapshotDirectory open() {
    return SnapshotDirectory.open(published, temporary);
  }

  private static void write(Path directory, String name, String content) throws IOException {
    Files.createDirectories(directory);
    Files.writeString(directory.resolve(name), content);
  }

  private static StoreSnapshot take(
      SnapshotDirectory directory, long term, long index, String content) throws IOException {
    Path path = directory.prepare(term, index);
    write(path, "000001.sst", content);
    write(path, "CURRENT", "of " + index);
    directory.complete(term, index, List.of());
    return directory.publish(term, index);
  }

  @Test
  void publishedSnapshotIsListedAndVerifies() throws IOException {
    SnapshotDirectory directory = open();

    StoreSnapshot taken = take(directory, 3, 17, "abc");

    assertThat(taken.term()).isEqualTo(3);
    assertThat(taken.index()).isEqualTo(17);
    assertThat(taken.bytes()).isEqualTo(3 + 5);
    assertThat(open().list()).containsExactly(taken);
    SnapshotDirectory.verify(taken);
    assertThat(SnapshotDirectory.paths(taken))
        .extracting(path -> path.getFileName().toString())
        .containsExactly("000001.sst", "CURRENT", "CHECKSUMS");
  }

  @Test
  void snapshotsAreOrderedByIndexNotByName() throws IOException {
    SnapshotDirectory directory = open();
    take(directory, 2, 100, "a");
    take(directory, 10, 99, "b");
    take(directory, 1, 9, "c");

    assertThat(directory.latest().orElseThrow().index()).isEqualTo(100);
    assertThat(directory.list()).extracting(StoreSnapshot::index).containsExactly(9L, 99L, 100L);
  }

  @Test
  void killDuringCheckpointKeepsPreviousSnapshot() throws IOException {
    StoreSnapshot earlier = take(open(), 1, 5, "a");
    write(open().prepare(1, 9), "000002.sst", "half");

    assertThat(open().list()).containsExactly(earlier);
    assertThat(temporary).isEmptyDirectory();
  }

  @Test
  void killBeforeRenameKeepsPreviousSnapshot() throws IOException {
    StoreSnapshot earlier = take(open(), 1, 5, "a");
    SnapshotDirectory directory = open();
    write(directory.prepare(1, 9), "000002.sst", "all");
    directory.complete(1, 9, List.of());

    assertThat(open().list()).containsExactly(earlier);
    assertThat(temporary).isEmptyDirectory();
  }

  @Test
  void killAfterRenameKeepsNewSnapshot() throws IOException {
    take(open(), 1, 5, "a");
    StoreSnapshot newer = take(open(), 1, 9, "b");

    assertThat(open().latest()).contains(newer);
  }

  @Test
  void killDuringTransferDiscardsPartialSnapshot() throws IOException {
    StoreSnapshot earlier = take(open(), 1, 5, "a");
    write(temporary.resolve("snapshot-4711").resolve("snapshot-1-9"), "000002.sst", "half");

    assertThat(open().list()).containsExactly(earlier);
    assertThat(temporary).isEmptyDirectory();
  }

  @Test
  void killMidDirectorySwapRestoresPreviousSnapshot() throws IOException {
    StoreSnapshot earlier = take(open(), 1, 5, "a");
    write(temporary.resolve("snapshot-4711").resolve("snapshot-1-9"), "000002.sst", "all");
    Files.move(published, root.resolve("sm.tmp20261121_101112"));

    assertThat(open().list()).containsExactly(earlier);
    assertThat(names(root)).containsExactlyInAnyOrder("sm", "tmp");
  }

  @Test
  void killAfterDirectorySwapKeepsReceivedSnapshot() throws IOException {
    SnapshotDirectory before = open();
    take(before, 1, 5, "a");
    Files.move(published, root.resolve("sm.tmp20261121_101112"));
    StoreSnapshot received = take(openAfterSwap(), 1, 9, "b");

    assertThat(open().list()).containsExactly(received);
    assertThat(names(root)).containsExactlyInAnyOrder("sm", "tmp");
  }

  /** Creates the published directory before opening, as if it had just been renamed into place. */
  private SnapshotDirectory openAfterSwap() throws IOException {
    Files.createDirectories(published);
    return open();
  }

  @Test
  void snapshotWithoutChecksumFileIsDeletedOnOpen() throws IOException {
    StoreSnapshot earlier = take(open(), 1, 5, "a");
    write(published.resolve("snapshot-1-9"), "000002.sst", "?");

    assertThat(open().list()).containsExactly(earlier);
    assertThat(published.resolve("snapshot-1-9")).doesNotExist();
  }

  @Test
  void snapshotWithTruncatedOrMismatchedChecksumFileIsIgnored() throws IOException {
    SnapshotDirectory directory = open();
    StoreSnapshot cut = take(directory, 1, 5, "a");
    Path list = cut.directory().resolve("CHECKSUMS");
    Files.writeString(list, Files.readString(list).replace("end 2\n", ""));
    StoreSnapshot renamed = take(directory, 1, 9, "b");
    Files.move(renamed.directory(), published.resolve("snapshot-1-10"));
    write(published, "stray.tmp", "?");

    assertThat(open().list()).isEmpty();
    assertThat(SnapshotDirectory.newestIndex(published)).isEqualTo(-1);

    take(directory, 1, 7, "c");
    assertThat(SnapshotDirectory.newestIndex(published)).isEqualTo(7);
    directory.delete(snapshot -> true);
    assertThat(names(published)).containsExactly("snapshot-1-7", "stray.tmp");
  }

  @Test
  void verifyDetectsAlteredTruncatedAndMissingFiles() throws IOException {
    SnapshotDirectory directory = open();
    StoreSnapshot flipped = take(directory, 1, 1, "abc");
    Files.writeString(flipped.directory().resolve("000001.sst"), "abd");
    StoreSnapshot cut = take(directory, 1, 2, "abc");
    Files.writeString(cut.directory().resolve("000001.sst"), "ab");
    StoreSnapshot missing = take(directory, 1, 3, "abc");
    Files.delete(missing.directory().resolve("CURRENT"));

    for (StoreSnapshot snapshot : List.of(flipped, cut, missing)) {
      assertThatThrownBy(() -> SnapshotDirectory.verify(snapshot))
          .isInstanceOf(CorruptSnapshotException.class);
    }
  }

  /** Simulates an open failure, such as running out of file descriptors. */
  @Test
  void unopenableFileIsAnIoErrorNotCorruption() throws IOException {
    SnapshotDirectory directory = open();
    StoreSnapshot snapshot = take(directory, 1, 1, "abc");
    for (String name : List.of("000001.sst", "CHECKSUMS")) {
      Path file = snapshot.directory().resolve(name);
      Files.delete(file);
      Files.createSymbolicLink(file, file);
    }

    assertThatThrownBy(() -> SnapshotDirectory.verify(snapshot))
        .isInstanceOf(UncheckedIOException.class);
    assertThatThrownBy(directory::list).isInstanceOf(UncheckedIOException.class);
  }

  @Test
  void hardLinkedFileReusesChecksumOfEarlierSnapshot() throws IOException {
    SnapshotDirectory directory = open();
    StoreSnapshot first = take(directory, 1, 1, "abc");
    Path path = directory.prepare(1, 2);
    Files.createDirectories(path);
    Files.createLink(path.resolve("000001.sst"), first.directory().resolve("000001.sst"));
    // Reading the file again would now yield a different checksum.
    Files.writeString(first.directory().resolve("000001.sst"), "xyz");
    directory.complete(1, 2, List.of());

    StoreSnapshot second = directory.publish(1, 2);

    assertThat(second.files().get(0)).isEqualTo(first.files().get(0));
  }

  @Test
  void oldSnapshotsAreDeletedUnlessTheyAreInUse() throws IOException {
    SnapshotDirectory directory = open();
    for (int index = 1; index <= 5; index++) {
      take(directory, 1, index, "a");
    }

    directory.deleteOld(2, snapshot -> snapshot.index() == 2);

    assertThat(directory.list()).extracting(StoreSnapshot::index).containsExactly(2L, 4L, 5L);
  }

  @Test
  void onlySupersededTransfersAreDeletedWhateverTheirTimestamps() throws Exception {
    SnapshotDirectory directory = open();
    Path ours = directory.prepare(1, 1);
    write(ours, "000001.sst", "a");
    directory.beginTransfer("old");
    write(temporary.resolve("snapshot-old"), "f", "1");
    directory.beginTransfer("new");
    write(temporary.resolve("snapshot-new"), "f", "2");
    Files.setLastModifiedTime(temporary.resolve("snapshot-new"), FileTime.fromMillis(1));

    directory.deleteAbandoned(0);
    directory.syncReceived();

    assertThat(names(temporary)).containsExactlyInAnyOrder("taking-1-1", "snapshot-new");
    directory.deleteReceived();
    assertThat(names(temporary)).containsExactly("taking-1-1");
  }

  @Test
  void transferBegunDuringAnInstallationStaysUntilItsIndexIsCommitted() throws IOException {
    SnapshotDirectory directory = open();
    directory.beginTransfer("next");
    write(temporary.resolve("snapshot-next/snapshot-1-9"), "f", "1");

    directory.endInstallation(8);
    assertThat(names(temporary)).containsExactly("snapshot-next");

    directory.deleteAbandoned(9);
    assertThat(names(temporary)).isEmpty();
  }

  private static List<String> names(Path directory) {
    return FileTrees.children(directory).stream().map(p -> p.getFileName().toString()).toList();
  }
}
