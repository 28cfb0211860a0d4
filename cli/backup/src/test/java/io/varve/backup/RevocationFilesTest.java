package io.varve.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.varve.node.disk.NodeIdentity;
import io.varve.proto.v1.RecordedEvent;
import io.varve.proto.v1.StoreCopy;
import io.varve.proto.v1.StoreSummary;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RevocationFilesTest {
  private static final UUID LOG = new UUID(1, 1);
  private static final ByteString MEGABYTE = ByteString.copyFrom(new byte[1 << 20]);

  private final Path directory;
  private final BackupTarget target;

  RevocationFilesTest(@TempDir Path directory) {
    this.directory = directory;
    target = new DirectoryTarget(directory);
  }

  @Test
  void shortListUsesBackwardCompatibleFileName() throws IOException {
    write(2).finish();
    write(3).finish();

    assertThat(names())
        .containsExactly("revocations/" + LOG + "-" + Chunks.sha256(target.read(names().get(0))));
    assertReads(3);
  }

  @Test
  void longListIsChunkedAndFullChunksAreWrittenOnce() throws IOException {
    write(3).finish();
    write(9).finish();
    List<BackupTarget.Item> before = target.list("revocations");
    write(14).finish();

    assertThat(target.list("revocations"))
        .hasSize(4)
        .allMatch(file -> file.bytes() < 5 << 20)
        .filteredOn(before::contains)
        .hasSize(2);
    assertReads(14);
  }

  @Tag("integration")
  @ParameterizedTest
  @ValueSource(ints = {2, 6, 9})
  void backupOfALaggingNodeLosesNothing(int events) throws IOException {
    write(10).finish();
    write(events).finish();

    assertReads(10);
  }

  @Test
  void interruptedBackupLeavesAReadableList() throws IOException {
    write(6).finish();
    write(10);

    assertReads(8);
  }

  @Test
  void missingChunkIsReportedAndWrittenAgain() throws IOException {
    write(10).finish();
    target.delete(names().stream().filter(name -> name.endsWith(".4.8")).toList());

    assertThatThrownBy(() -> assertReads(10))
        .isInstanceOf(BrokenBackupException.class)
        .hasMessageContaining(".8.10 is missing");
    write(10).finish();
    assertReads(10);
  }

  @ParameterizedTest
  @ValueSource(longs = {100, 1 << 20})
  void recordsOfRelatedLogsAreReadOnceAndInOrderInAnyNumberOfPasses(long bytesPerPass)
      throws IOException {
    UUID restored = new UUID(2, 2);
    target.write("logs/" + restored + "." + LOG, new byte[0]);
    writeNumbered(LOG, 60);
    writeNumbered(restored, 100);

    List<Long> read = new ArrayList<>();
    new Revocations(target, bytesPerPass)
        .lackedBy(BackupCatalogTest.described(1, LOG, "n1", 40, 0, Optional.empty()))
        .read(40, event -> read.add(event.getPosition()));

    assertThat(read).isEqualTo(LongStream.rangeClosed(41, 100).boxed().toList());
  }

  @Test
  void unconfirmedRecordsNeitherReplaceNorHideCommittedOnes() throws Exception {
    writeNumbered(LOG, 3);
    StoreCopy.Builder isolated =
        StoreCopy.newBuilder()
            .setLogIdentity(NodeIdentity.bytes(LOG))
            .setClusterId(NodeIdentity.bytes(LOG))
            .setHead(4)
            .setUnconfirmedFrom(3)
            .setSummary(StoreSummary.getDefaultInstance());
    ByteString.Output records = ByteString.newOutput();
    long position = 0;
    for (String data : List.of("1", "2", "lost-3", "lost-4")) {
      RecordedEvent.newBuilder()
          .setPosition(++position)
          .setData(ByteString.copyFromUtf8(data))
          .build()
          .writeDelimitedTo(records);
    }
    Path files = Files.createDirectory(directory.resolve("copy"));
    Files.write(files.resolve("salvaged"), records.toByteString().toByteArray());
    isolated.getSalvagedFileBuilder().setName("salvaged").setBytes(records.size());
    Backup salvaged =
        SmallStore.backUp(new SmallStore.LocalCopy(files, isolated.build()), target, Instant.EPOCH)
            .backup();

    assertThat(lackedBy(salvaged)).containsExactly("3");
    assertThat(lackedBy(BackupCatalogTest.described(1, LOG, "n1", 1, 0, Optional.empty())))
        .containsExactly("2", "3", "lost-3", "lost-4");
  }

  @Test
  void damagedForkPositionIsReported() throws IOException {
    String fork = "logs/" + new UUID(2, 2) + "." + LOG;
    target.write(fork, new byte[] {0, 0});

    assertThatThrownBy(
            () -> lackedBy(BackupCatalogTest.described(1, LOG, "n1", 1, 0, Optional.empty())))
        .isInstanceOf(BrokenBackupException.class)
        .hasMessageStartingWith(fork + " is damaged");
  }

  private List<String> lackedBy(Backup backup) throws IOException {
    List<String> read = new ArrayList<>();
    new Revocations(target)
        .lackedBy(backup)
        .read(backup.head(), event -> read.add(event.getData().toStringUtf8()));
    return read;
  }

  private void writeNumbered(UUID log, int events) throws IOException {
    RevocationFiles.Writer writer =
        new RevocationFiles(target, RevocationFiles.REVOCATIONS, log).writer();
    for (int position = 1; position <= events; position++) {
      writer.add(
          RecordedEvent.newBuilder()
              .setPosition(position)
              .setData(ByteString.copyFromUtf8("" + position))
              .build());
    }
    writer.finish();
  }

  private RevocationFiles.Writer write(int events) throws IOException {
    RevocationFiles.Writer writer =
        new RevocationFiles(target, RevocationFiles.REVOCATIONS, LOG).writer();
    for (int position = 1; position <= events; position++) {
      writer.add(RecordedEvent.newBuilder().setPosition(position).setData(MEGABYTE).build());
    }
    return writer;
  }

  private void assertReads(int events) throws IOException {
    List<Long> positions = new ArrayList<>();
    new RevocationFiles(target, RevocationFiles.REVOCATIONS, LOG)
        .read(event -> positions.add(event.getPosition()));
    assertThat(positions).isEqualTo(LongStream.rangeClosed(1, events).boxed().toList());
  }

  private List<String> names() throws IOException {
    return target.list("revocations").stream().map(BackupTarget.Item::name).toList();
  }
}
