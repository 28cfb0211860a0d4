package io.varve.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Damaged files and other programs' files, in plain and encrypted targets. */
class TargetContentsTest {
  private static final Retention KEEP_ONE = new Retention(1, Optional.empty());

  private final BackupKeys keys = BackupKeys.generate();
  @TempDir Path root;
  @TempDir Path scratch;
  @AutoClose private SmallStore store;
  private CopiedStore copy;
  private int backups;

  @BeforeEach
  void fillStore() throws IOException {
    store = new SmallStore(scratch, "n1", "0123456789abcdef");
    store.append(20);
    copy = store.copy();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void otherProgramsFilesAreIgnoredAndKept(boolean encrypted) throws Exception {
    List<Path> foreign = new ArrayList<>();
    for (String folder :
        List.of(
            "backups", "files", "logs", "marks", "keys", "partial", "revocations", "withdrawals")) {
      for (String name : List.of("index.json", "writes-today", "2026/report.pdf")) {
        foreign.add(root.resolve(folder + "/" + name));
        foreign.add(root.resolve("encrypted-" + folder + "/" + name));
      }
    }
    for (Path file : foreign) {
      Files.createDirectories(file.getParent());
      Files.writeString(file, "{}");
    }

    Backup first = backUp(open(encrypted), copy);
    BackupTarget target = open(encrypted);
    Backup second = backUp(target, copy);

    assertThat(KEEP_ONE.apply(target, second).orElseThrow().backups())
        .containsExactly(first.name());
    assertThat(TargetEncryption.strayPlainFile(target)).isEmpty();
    assertThat(problems(target, second)).isEmpty();
    assertThat(foreign).allMatch(Files::exists);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void renamedManifestKeepsItsChunks(boolean encrypted) throws Exception {
    BackupTarget target = open(encrypted);
    String name = backUp(target, copy).name();
    target.write(Backups.manifest("before-upgrade"), target.read(Backups.manifest(name)));

    Deletion.run(target, all -> List.of(name));

    assertThat(new Backups(target).names()).containsExactly("before-upgrade");
    assertThat(problems(target, new Backups(target).read("before-upgrade"))).isEmpty();
  }

  @Test
  void inaccessibleRenamedManifestStopsTheDeletionOfChunks() throws Exception {
    BackupTarget target = open(true);
    String name = backUp(target, copy).name();
    new EncryptedTarget(new DirectoryTarget(root), BackupKeys.generate())
        .write(Backups.manifest("before-upgrade"), target.read(Backups.manifest(name)));
    List<BackupTarget.Item> chunks = target.list(Backups.CHUNKS);

    assertThatThrownBy(() -> Deletion.run(target, all -> List.of(name)))
        .hasMessageContaining("before-upgrade.json");

    assertThat(target.list(Backups.CHUNKS)).isNotEmpty().isEqualTo(chunks);
  }

  @Test
  void bucketKeyWithASlashMayBeAManifest() {
    assertThat(TargetFiles.isOwn("backups/keep/before-upgrade.json")).isTrue();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void scanNamesEveryDamagedFileAndDeletingThemRepairsTheTarget(boolean encrypted)
      throws Exception {
    BackupTarget target = open(encrypted);
    Backup backup = backUp(target, copy);
    for (UUID ancestor : List.of(new UUID(1, 1), new UUID(2, 2))) {
      Lineage.noteFork(target, backup.logIdentity(), ancestor, 7);
      for (String folder : RevocationFiles.FOLDERS) {
        target.write(folder + "/" + ancestor + "-" + Chunks.sha256(new byte[1]), new byte[1]);
      }
    }
    List<String> damaged = damage(target, "files", "keys", "logs", "revocations", "withdrawals");
    // Permissions would not stop root from reading.
    Files.delete(root.resolve(damaged.get(0)));
    Files.createDirectory(root.resolve(damaged.get(0)));

    assertThat(problems(open(encrypted), backup))
        .hasSameSizeAs(damaged)
        .asString()
        .contains(damaged)
        .contains(damaged.get(0) + " is unreadable");

    new DirectoryTarget(root).delete(damaged);
    assertThat(problems(target, backUp(open(encrypted), copy))).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void damagedManifestAndMarkerDoNotLockTheTarget(boolean encrypted) throws Exception {
    Backup backup = backUp(open(encrypted), copy);
    damage(open(encrypted), "backups", "keys");

    assertThat(Deletion.run(open(encrypted), Backups::names).orElseThrow().backups())
        .containsExactly(backup.name());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void backupReplacesDamagedChunksThatTheLatestBackupDoesNotUse(boolean encrypted)
      throws Exception {
    BackupTarget target = open(encrypted);
    backUp(target, copy);
    damage(target, "files");
    try (SmallStore other =
        new SmallStore(Files.createDirectory(scratch.resolve("n2")), "n2", "0123456789abcdef")) {
      other.append(21);
      assertThat(problems(target, backUp(target, other.copy()))).isEmpty();
    }

    assertThat(problems(target, backUp(target, copy))).isEmpty();
  }

  private BackupTarget open(boolean encrypted) throws IOException {
    return TargetEncryption.open(
        new DirectoryTarget(root), encrypted ? Optional.of(keys) : Optional.empty());
  }

  private Backup backUp(BackupTarget target, CopiedStore source) throws Exception {
    return SmallStore.backUp(source, target, Instant.ofEpochSecond(backups++)).backup();
  }

  /** Alters every file in these folders, and returns the stored names. */
  private List<String> damage(BackupTarget target, String... folders) throws IOException {
    List<String> names = new ArrayList<>();
    for (String folder : folders) {
      target.list(folder).forEach(file -> names.add(target.storedName(file.name())));
    }
    for (String name : names) {
      byte[] content = Files.readAllBytes(root.resolve(name));
      content[content.length - 1] ^= 64;
      Files.write(root.resolve(name), content);
    }
    return names;
  }

  private static List<String> problems(BackupTarget target, Backup backup) throws IOException {
    List<String> problems = new ArrayList<>(DamageScan.ofMetadata(target, backup));
    problems.addAll(DamageScan.ofChunks(new Backups(target), backup));
    return problems;
  }
}
