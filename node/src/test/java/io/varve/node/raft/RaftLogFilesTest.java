package io.varve.node.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.node.disk.SyncedMark;
import io.varve.node.raft.RaftLogFiles.LostEntriesException;
import io.varve.node.raft.RaftLogFiles.Range;
import io.varve.statemachine.snapshot.FileTrees;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogOutputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests recovery of Ratis log segments after power cuts and failed syncs. */
class RaftLogFilesTest {

  private static final long NOT_KNOWN = SyncedMark.NONE;
  private static final long NO_SNAPSHOT = -1;
  private static final int FILE_BYTES = 1 << 16;

  @TempDir Path directory;
  private RaftLogFiles files;

  @BeforeEach
  void open() {
    files = new RaftLogFiles(directory);
  }

  @Test
  void intactOpenSegmentIsCopiedUnchangedToNewInode() throws Exception {
    write("log_0-9", 0, 9);
    Path open = write("log_inprogress_10", 10, 14);
    byte[] before = Files.readAllBytes(open);
    Object node = Files.getAttribute(open, "unix:ino");

    assertThat(files.settle(14, NO_SNAPSHOT)).isEqualTo(new Range(0, 14));

    assertThat(Files.readAllBytes(open)).isEqualTo(before);
    // The copy is synced, and late writes to the old file cannot affect it.
    assertThat(Files.getAttribute(open, "unix:ino")).isNotEqualTo(node);
    assertThat(names()).containsExactly("log_0-9", "log_inprogress_10");
  }

  @Test
  void preallocatedTailIsTruncated() throws Exception {
    Path open = write("log_inprogress_0", 0, 4);
    long whole = Files.size(open);
    resize(open, FILE_BYTES);

    assertThat(files.settle(4, NO_SNAPSHOT)).isEqualTo(new Range(0, 4));

    assertThat(Files.size(open)).isEqualTo(whole);
  }

  @Test
  void tornUnsyncedEntryIsTruncatedAtAnyOffset() throws Exception {
    Path model = write("log_inprogress_0", 0, 4);
    byte[] four = Files.readAllBytes(model);
    byte[] five = Files.readAllBytes(write("five", 0, 5));
    Random random = new Random(5);
    for (int round = 0; round < 50; round++) {
      int whole = four.length + random.nextInt(five.length - four.length);
      byte[] torn = Arrays.copyOf(Arrays.copyOf(five, whole), FILE_BYTES);
      // A later sector may have reached the disk.
      torn[whole + 1 + random.nextInt(FILE_BYTES - whole - 1)] = (byte) random.nextInt(256);
      Files.write(model, torn);

      assertThat(files.settle(4, NO_SNAPSHOT)).isEqualTo(new Range(0, 4));

      assertThat(Files.readAllBytes(model)).isEqualTo(four);
    }
  }

  @Test
  void corruptSyncedEntryFailsRecovery() throws Exception {
    Path open = write("log_inprogress_0", 0, 4);
    flip(open, Files.size(open) - 10);
    byte[] before = Files.readAllBytes(open);

    assertThatThrownBy(() -> files.settle(4, NO_SNAPSHOT))
        .isInstanceOf(LostEntriesException.class)
        .hasMessageContaining("synced up to index 4")
        .hasMessageContaining("end at 3");

    // The file is kept for inspection, and the next recovery fails too.
    assertThat(Files.readAllBytes(open)).isEqualTo(before);
    assertThatThrownBy(() -> files.settle(4, NO_SNAPSHOT)).isInstanceOf(LostEntriesException.class);
    assertThat(files.settle(3, NO_SNAPSHOT)).isEqualTo(new Range(0, 3));
  }

  @Test
  void missingSyncedSegmentFailsRecovery() throws Exception {
    write("log_0-9", 0, 9);

    assertThatThrownBy(() -> files.settle(10, NO_SNAPSHOT))
        .isInstanceOf(LostEntriesException.class);
    assertThat(files.settle(9, NO_SNAPSHOT)).isEqualTo(new Range(0, 9));
  }

  @Test
  void logEndingBeforeSnapshotIsDiscarded() throws Exception {
    write("log_0-9", 0, 9);
    Path open = write("log_inprogress_10", 10, 15);
    flip(open, Files.size(open) / 2);

    assertThat(files.settle(15, 20)).isEqualTo(new Range(21, 20));

    assertThat(names()).isEmpty();
  }

  @Test
  void corruptSegmentIsDroppedOnlyIfSnapshotCoversIt() throws Exception {
    write("log_0-9", 0, 9);
    Path damaged = write("log_10-19", 10, 19);
    write("log_20-29", 20, 29);
    flip(damaged, Files.size(damaged) / 2);

    assertThat(files.dropDamaged(18)).isFalse();
    assertThat(files.damagedFileAt(5)).isPresent();
    assertThat(files.damagedFileAt(20)).isEmpty();
    assertThat(files.dropDamaged(19)).isTrue();

    assertThat(names()).containsExactly("log_20-29");
    assertThat(files.damagedFile()).isEmpty();
  }

  @Test
  void segmentWithoutEntriesIsDeleted() throws Exception {
    write("log_0-9", 0, 9);
    Files.write(directory.resolve("log_inprogress_10"), new byte[100]);

    assertThat(files.settle(9, NO_SNAPSHOT)).isEqualTo(new Range(0, 9));

    assertThat(names()).containsExactly("log_0-9");
  }

  @Test
  void lostSegmentRenameIsRedone() throws Exception {
    write("log_inprogress_0", 0, 9);
    write("log_inprogress_10", 10, 12);

    assertThat(files.settle(9, NO_SNAPSHOT)).isEqualTo(new Range(0, 12));

    assertThat(names()).containsExactly("log_0-9", "log_inprogress_10");
  }

  @Test
  void unsyncedSegmentAfterLostTruncationIsDeleted() throws Exception {
    write("log_0-9", 0, 9);
    write("log_inprogress_5", 5, 7);

    assertThat(files.settle(4, NO_SNAPSHOT)).isEqualTo(new Range(0, 9));

    assertThat(names()).containsExactly("log_0-9");
  }

  @Test
  void gapInSyncedEntriesFailsRecovery() throws Exception {
    write("log_0-9", 0, 9);
    write("log_inprogress_15", 15, 17);

    assertThatThrownBy(() -> files.settle(16, NO_SNAPSHOT))
        .isInstanceOf(LostEntriesException.class)
        .hasMessageContaining("begins at 15");
  }

  @Test
  void purgedSegmentsThatReappearAreDeleted() throws Exception {
    write("log_0-9", 0, 9);
    write("log_20-29", 20, 29);
    write("log_inprogress_30", 30, 31);

    assertThat(files.settle(31, 25)).isEqualTo(new Range(20, 31));

    assertThat(names()).containsExactly("log_20-29", "log_inprogress_30");
  }

  @Test
  void corruptTailIsTruncatedWithoutSyncedMark() throws Exception {
    Path open = write("log_inprogress_0", 0, 4);
    flip(open, Files.size(open) - 10);

    assertThat(files.settle(NOT_KNOWN, NO_SNAPSHOT)).isEqualTo(new Range(0, 3));
  }

  @Test
  void corruptClosedSegmentIsReported() throws Exception {
    write("log_0-9", 0, 9);
    Path damaged = write("log_10-19", 10, 19);
    assertThat(files.damagedFile()).isEmpty();

    flip(damaged, Files.size(damaged) / 2);

    assertThat(files.damagedFile()).hasValueSatisfying(why -> assertThat(why).contains("10-19"));
  }

  private Path write(String name, long first, long last) throws IOException {
    Path path = directory.resolve(name);
    try (SegmentedRaftLogOutputStream out =
        new SegmentedRaftLogOutputStream(
            path.toFile(), false, FILE_BYTES, 4096, ByteBuffer.allocateDirect(FILE_BYTES))) {
      for (long index = first; index <= last; index++) {
        byte[] data = new byte[200];
        new Random(index).nextBytes(data);
        out.write(
            LogEntryProto.newBuilder()
                .setTerm(1)
                .setIndex(index)
                .setStateMachineLogEntry(
                    StateMachineLogEntryProto.newBuilder().setLogData(ByteString.copyFrom(data)))
                .build());
      }
    }
    return path;
  }

  private static void resize(Path path, long bytes) throws IOException {
    try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
      file.setLength(bytes);
    }
  }

  private static void flip(Path path, long at) throws IOException {
    byte[] bytes = Files.readAllBytes(path);
    bytes[(int) at] ^= 0x10;
    Files.write(path, bytes);
  }

  private List<String> names() {
    return FileTrees.children(directory).stream()
        .map(path -> path.getFileName().toString())
        .toList();
  }
}
