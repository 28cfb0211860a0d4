package io.varve.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.proto.v1.StoreCopy;
import io.varve.proto.v1.StoreFile;
import io.varve.statemachine.audit.StoreAudit;
import io.varve.statemachine.snapshot.FileTrees;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Backups restore to the original store, and errors name the corrupt file. */
class BackupsTest {

  private static final Instant FIRST = Instant.parse("2026-12-01T03:00:00Z");
  private static final Instant SECOND = Instant.parse("2026-12-02T03:00:00Z");

  @TempDir Path root;
  private BackupTarget target;
  private Backups backups;
  private SmallStore store;

  @BeforeEach
  void open() {
    target = new DirectoryTarget(root.resolve("target"));
    backups = new Backups(target);
    store = new SmallStore(root, "n1", "0123456789abcdef");
    store.append(500);
  }

  @AfterEach
  void close() {
    store.close();
  }

  private BackupWriter.Written backUp(Instant taken) throws IOException, InterruptedException {
    try (CopiedStore copy = store.copy()) {
      return SmallStore.backUp(copy, target, taken);
    }
  }

  private Path materialise(Backup backup) throws IOException {
    Path directory = root.resolve("back");
    backups.materialise(backup, directory, bytes -> {});
    return directory;
  }

  @Test
  void restoredStorePassesAuditWithTheBackupsHeadAndChainHash() throws Exception {
    Backup backup = backUp(FIRST).backup();
    store.append(10);

    StoreAudit.Report report = StoreAudit.run(materialise(backup));

    assertThat(backup.head()).isEqualTo(500);
    assertThat(report.clean()).as("%s", report.problems()).isTrue();
    assertThat(report.head()).isEqualTo(500);
    assertThat(report.chainHash()).isEqualTo(backup.chainHash());
  }

  @Test
  void storeThatDiffersFromTheManifestsSummaryIsRefused() throws Exception {
    try (SmallStore.LocalCopy copy = (SmallStore.LocalCopy) store.copy()) {
      StoreCopy.Builder wrong = copy.description().toBuilder();
      wrong.getSummaryBuilder().setLogs(2);
      Backup backup =
          SmallStore.backUp(
                  new SmallStore.LocalCopy(copy.checkpoint(), wrong.build()), target, FIRST)
              .backup();

      assertThatThrownBy(() -> materialise(backup))
          .hasMessageContaining("differ from the manifest's summary");
    }
  }

  @Test
  void backupsAreFoundByNameAndByTime() throws Exception {
    Backup first = backUp(FIRST).backup();
    store.append(1);
    Backup second = backUp(SECOND).backup();

    assertThat(first.name()).isEqualTo("20261201T030000.000Z-500");
    assertThat(backups.read(first.name())).isEqualTo(first);
    assertThat(backups.list(broken -> {}).all()).containsExactly(first, second);
    assertThat(backups.list(broken -> {}).newestOfEachHistory()).containsExactly(second);
    assertThatThrownBy(() -> backups.read("other")).isInstanceOf(NoSuchFileException.class);
  }

  @Test
  void secondBackupCopiesOnlyNewData() throws Exception {
    store.append(20_000);
    BackupWriter.Written first = backUp(FIRST);
    store.append(1);
    BackupWriter.Written second = backUp(SECOND);

    assertThat(first.copied()).isEqualTo(first.backup().bytes());
    assertThat(second.copied()).isBetween(1L, first.copied() / 5);
    materialise(second.backup());
  }

  @Test
  void interruptedBackupIsNotListedAndRetryCopiesOnlyTheRest() throws Exception {
    // More than one chunk of data that cannot be deduplicated.
    store.append(20_000);
    try (CopiedStore copy = store.copy()) {
      int last = copy.description().getFilesCount() - 1;
      CopiedStore cut =
          new CopiedStore() {
            @Override
            public StoreCopy description() {
              return copy.description();
            }

            @Override
            public InputStream open(StoreFile file) throws IOException {
              if (file.equals(copy.description().getFiles(last))) {
                throw new IOException("the node is gone");
              }
              return copy.open(file);
            }

            @Override
            public void close() {}
          };
      assertThatThrownBy(() -> SmallStore.backUp(cut, target, FIRST))
          .hasMessage("the node is gone");
      assertThat(backups.list(broken -> {}).all()).isEmpty();
      assertThat(target.list("marks")).isEmpty();

      BackupWriter.Written written = SmallStore.backUp(copy, target, SECOND);

      assertThat(written.copied()).isEqualTo(copy.description().getFiles(last).getBytes());
      materialise(written.backup());
    }
  }

  @Test
  void corruptionInTransitFailsTheBackup() throws Exception {
    try (CopiedStore copy = store.copy()) {
      CopiedStore damaging =
          new CopiedStore() {
            @Override
            public StoreCopy description() {
              return copy.description();
            }

            @Override
            public InputStream open(StoreFile file) throws IOException {
              byte[] content = copy.open(file).readAllBytes();
              if (content.length > 0) {
                content[content.length - 1] ^= 1;
              }
              return new ByteArrayInputStream(content);
            }

            @Override
            public void close() {}
          };

      assertThatThrownBy(() -> SmallStore.backUp(damaging, target, FIRST))
          .isInstanceOf(BrokenBackupException.class)
          .hasMessageStartingWith("no backup was made of node n1: ")
          .hasMessageContaining("is damaged on the node, or was damaged in transit");
      assertThat(backups.list(broken -> {}).all()).isEmpty();
    }
  }

  @Test
  void restoreErrorNamesTheMissingOrCorruptChunk() throws Exception {
    Backup backup = backUp(FIRST).backup();
    BackupFile file =
        backups.files(backup.name()).stream()
            .filter(any -> any.name().endsWith(".sst"))
            .findFirst()
            .orElseThrow();
    String chunk = "files/" + file.chunks().get(0);
    byte[] content = target.read(chunk);
    content[content.length / 2] ^= 1;
    target.write(chunk, content);
    assertThatThrownBy(() -> materialise(backup))
        .isInstanceOf(BrokenBackupException.class)
        .hasMessageContaining(backup.name())
        .hasMessageContaining(chunk + " is damaged; it is a chunk of " + file.name());

    target.delete(List.of(chunk));
    assertThatThrownBy(() -> backups.materialise(backup, root.resolve("again"), bytes -> {}))
        .isInstanceOf(BrokenBackupException.class)
        .hasMessageContaining(chunk + " is missing");
  }

  @Test
  void backupPrunedDuringRestoreIsReportedAsDeleted() throws Exception {
    Backup backup = backUp(FIRST).backup();

    assertThatThrownBy(() ->
            backups.materialise(
                backup, root.resolve("back"), bytes -> FileTrees.delete(root.resolve("target"))))
        .hasMessageEndingWith("was deleted while it was read");
  }

  @Test
  void listingReportsCorruptManifestAndReturnsTheOthers() throws Exception {
    Backup first = backUp(FIRST).backup();
    store.append(1);
    Backup second = backUp(SECOND).backup();
    Path manifest = root.resolve("target/backups").resolve(second.name() + ".json");
    String text = Files.readString(manifest);
    for (String damaged :
        List.of(
            text.substring(0, text.length() / 2),
            text.replace("\"format\" : 1", "\"format\" : 2"),
            text.replace("\"name\" : \"CURRENT\"", "\"name\" : \"../CURRENT\""),
            text.replace("\"head\"", "\"heat\""),
            "")) {
      Files.writeString(manifest, damaged);
      List<String> broken = new ArrayList<>();

      assertThat(backups.list(e -> broken.add(e.getMessage())).all()).containsExactly(first);
      assertThat(broken).hasSize(1).allMatch(message -> message.contains(second.name()));
    }
  }

  @Test
  void restoreRejectsNonEmptyDirectory() throws Exception {
    Backup backup = backUp(FIRST).backup();
    Path directory = materialise(backup);

    assertThatThrownBy(() -> materialise(backup)).hasMessage(directory + " is not empty");
  }

  @Test
  void backupOrderIgnoresClockSkew() throws Exception {
    Backup datedAhead = backUp(SECOND).backup();
    store.append(1);
    Backup later = backUp(FIRST).backup();

    assertThat(backups.list(broken -> {}).all()).containsExactly(datedAhead, later);
    assertThat(backups.list(broken -> {}).newestOfEachHistory()).containsExactly(later);
  }

  @ParameterizedTest
  @ValueSource(ints = {-1, 0, 7})
  void backupRewritesMissingOrTruncatedChunks(int length) throws Exception {
    backUp(FIRST);
    for (BackupTarget.Item chunk : target.list("files")) {
      if (length < 0) {
        target.delete(List.of(chunk.name()));
      } else {
        target.write(chunk.name(), new byte[length]);
      }
    }

    Backup second = backUp(SECOND).backup();

    assertThat(StoreAudit.run(materialise(second)).head()).isEqualTo(500);
  }

  @Test
  void resumedRestoreFetchesOnlyIncompleteFiles() throws Exception {
    Backup backup = backUp(FIRST).backup();
    Path directory = materialise(backup);
    BackupFile cut =
        backups.files(backup.name()).stream()
            .max(Comparator.comparingLong(BackupFile::bytes))
            .get();
    Files.write(directory.resolve(cut.name()), new byte[7]);
    Files.writeString(directory.resolve("stray"), "of another backup");
    target.delete(
        target.list("files").stream()
            .map(BackupTarget.Item::name)
            .filter(name -> !cut.chunks().contains(name.substring("files/".length())))
            .toList());

    backups.resume(backup, directory, bytes -> {});

    assertThat(StoreAudit.run(directory).clean()).isTrue();
    assertThat(directory.resolve("stray")).doesNotExist();
  }
}
