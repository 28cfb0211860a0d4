package io.varve.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Deletions in a target that refuses every write, even that of an empty lease. */
class FullTargetTest {
  @TempDir Path root;
  @TempDir Path scratch;
  @AutoClose private SmallStore store;
  private BackupTarget storage;
  private final Full full = new Full();

  @BeforeEach
  void open() {
    store = new SmallStore(scratch, "n1", "0123456789abcdef");
    storage = new DirectoryTarget(root);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void deletionFreesOnlyTheBackupsOwnFilesWithoutAnyWrite(boolean encrypted) throws Exception {
    Optional<BackupKeys> keys = encrypted ? Optional.of(BackupKeys.generate()) : Optional.empty();
    BackupTarget writable = TargetEncryption.open(storage, keys);
    Backup old = backUp(writable);
    Backup kept = backUp(writable);
    String revocations = "revocations/" + kept.logIdentity() + "-" + Chunks.sha256(new byte[1]);
    writable.write(revocations, new byte[1]);
    BackupTarget target = TargetEncryption.open(full, keys);

    assertThat(Deletion.run(target, all -> List.of(old.name())).orElseThrow().bytes()).isPositive();

    assertThat(new Backups(target).names()).containsExactly(kept.name());
    new Backups(target).materialise(kept, scratch.resolve("restored"), bytes -> {});
    assertThat(target.read(revocations)).hasSize(1);
  }

  @Test
  void deletionTakesItsLeaseAsSoonAsThereIsSpace() throws Exception {
    leaveChunks(3);
    List<Integer> leases = new ArrayList<>();
    full.beforeChunkIsDeleted =
        () -> {
          full.hasSpace = true;
          return leases.add(storage.list("marks").size());
        };

    assertThat(deleteUnused()).isPresent();

    assertThat(leases).containsExactly(0, 1, 1);
    assertThat(storage.list("marks")).isEmpty();
  }

  @Test
  void runningBackupBlocksTheDeletionUntilItsLeaseExpires() throws Exception {
    leaveChunks(1);
    String lease = "marks/writes-" + UUID.randomUUID();
    storage.write(lease, new byte[0]);
    assertThat(deleteUnused()).isEmpty();
    assertThat(storage.list("files")).hasSize(1);

    Files.setLastModifiedTime(
        root.resolve(lease), FileTime.from(Instant.now().minus(Duration.ofMinutes(11))));

    assertThat(deleteUnused()).isPresent();
    assertThat(storage.list("files")).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"false, false", "false, true", "true, false", "true, true"})
  void deletionStopsWhenABackupStarts(boolean completes, boolean hasSpace) throws Exception {
    leaveChunks(3);
    List<String> left = storage.list("files").stream().map(BackupTarget.Item::name).toList();
    full.beforeChunkIsDeleted =
        () -> {
          full.hasSpace = hasSpace;
          if (completes) {
            return backUp(storage);
          }
          storage.write("marks/writes-" + UUID.randomUUID(), new byte[0]);
          return null;
        };

    assertThatThrownBy(this::deleteUnused)
        .hasMessageContainingAll("a backup started", "may lack " + left.get(0), "--unused");

    assertThat(storage.list("files")).map(BackupTarget.Item::name).containsAll(left.subList(1, 3));
  }

  @Test
  void backupFailsIfOneOfItsChunksIsDeletedMeanwhile() throws Exception {
    store.append(1);
    try (CopiedStore copy = store.copy()) {
      Backup first = SmallStore.backUp(copy, storage, Instant.EPOCH).backup();
      Path reused = root.resolve(storage.list("files").get(0).name());
      BackupWriter writer = new BackupWriter(storage, "a test");
      BackupCatalog before = new Backups(storage).list(broken -> {});

      assertThatThrownBy(
              () -> writer.write(copy, before, Instant.now(), bytes -> reused.toFile().delete()))
          .hasMessageContaining("a file was deleted while this backup was written");

      assertThat(new Backups(storage).names()).containsExactly(first.name());
    }
  }

  @ParameterizedTest
  @CsvSource({
    "true, /backups/marks/a: No space left on device",
    "true, Disk quota exceeded",
    "true, 'the store returned XMinioAdminBucketQuotaExceeded: Bucket quota exceeded'",
    "true, 'the store returned XMinioStorageFull: null'",
    "false, /quotas/marks/a: Read-only file system",
    "false, 'the store returned AccessDenied: Access Denied'"
  })
  void onlyALackOfSpaceCountsAsFull(boolean isFull, String message) {
    IOException failure = TargetFullException.classify(new IOException(message));

    assertThat(failure instanceof TargetFullException).isEqualTo(isFull);
    assertThat(failure).hasMessage(message);
  }

  private Backup backUp(BackupTarget target) throws IOException, InterruptedException {
    store.append(1);
    try (CopiedStore copy = store.copy()) {
      return SmallStore.backUp(copy, target, Instant.now()).backup();
    }
  }

  /** Writes chunks that no backup references, as a failed backup does. */
  private void leaveChunks(int count) throws IOException {
    for (int length = 1; length <= count; length++) {
      storage.write("files/" + Chunks.sha256(new byte[length]), new byte[length]);
    }
  }

  private Optional<Deletion.Deleted> deleteUnused() throws IOException {
    return Deletion.run(full, all -> List.of());
  }

  /** A view of the storage that refuses writes. */
  private final class Full implements BackupTarget {
    boolean hasSpace;
    Callable<?> beforeChunkIsDeleted = () -> null;

    @Override
    public List<Item> list(String folder) throws IOException {
      return storage.list(folder);
    }

    @Override
    public byte[] read(String name) throws IOException {
      return storage.read(name);
    }

    @Override
    public void write(String name, byte[] content) throws IOException {
      if (!hasSpace) {
        throw new IOException("refused, in words that Varve does not know");
      }
      storage.write(name, content);
    }

    @Override
    public void delete(Collection<String> names) throws IOException {
      if (names.stream().anyMatch(name -> name.startsWith("files/"))) {
        try {
          beforeChunkIsDeleted.call();
        } catch (Exception e) {
          throw new IllegalStateException(e);
        }
      }
      storage.delete(names);
    }

    @Override
    public String toString() {
      return storage.toString();
    }
  }
}
