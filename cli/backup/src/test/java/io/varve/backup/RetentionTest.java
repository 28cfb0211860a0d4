package io.varve.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.proto.v1.StoreFile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Retention deletes old backups and their chunks, except chunks that another backup uses. */
class RetentionTest {

  private static final Instant BEGIN = Instant.parse("2026-12-01T03:00:00Z");
  private static final Retention ONE = new Retention(1, Optional.empty());

  @TempDir Path root;
  private BackupTarget target;
  private Backups backups;
  private SmallStore store;

  @BeforeEach
  void open() {
    target = new DirectoryTarget(root.resolve("target"));
    backups = new Backups(target);
    store = new SmallStore(root, "n1", "0123456789abcdef");
  }

  @AfterEach
  void close() {
    store.close();
  }

  /** Appends one event, and takes a backup dated {@code day}. */
  private Backup backUp(SmallStore of, int day) throws IOException, InterruptedException {
    of.append(1);
    try (CopiedStore copy = of.copy()) {
      return SmallStore.backUp(copy, target, BEGIN.plus(Duration.ofDays(day))).backup();
    }
  }

  private List<String> names() throws IOException {
    return backups.list(broken -> {}).all().stream().map(Backup::name).toList();
  }

  private void assertRestorable(Backup backup) throws IOException {
    backups.materialise(backup, root.resolve(UUID.randomUUID().toString()), bytes -> {});
  }

  @Test
  void keepsBackupsWithinCountOrAgeLimit() throws Exception {
    List<String> all = new java.util.ArrayList<>();
    Backup last = null;
    for (int day = 0; day < 6; day++) {
      last = backUp(store, day);
      all.add(last.name());
    }

    new Retention(1, Optional.of(Duration.ofDays(3))).apply(target, last);
    assertThat(names()).isEqualTo(all.subList(2, 6));
    new Retention(3, Optional.of(Duration.ofDays(1))).apply(target, last);
    assertThat(names()).isEqualTo(all.subList(3, 6));
    Deletion.Deleted deleted = ONE.apply(target, last).orElseThrow();

    assertThat(deleted.backups()).isEqualTo(all.subList(3, 5));
    assertThat(deleted.bytes()).isPositive();
    assertRestorable(last);
    assertThat(target.list("files"))
        .hasSameSizeAs(
            backups.files(last.name()).stream()
                .flatMap(f -> f.chunks().stream())
                .distinct()
                .toList());
    assertThat(target.list("marks")).isEmpty();
  }

  @Test
  void anotherLogsBackupsAreLeftAlone() throws Exception {
    try (SmallStore other = new SmallStore(root.resolve("other"), "n1", "fedcba9876543210")) {
      Backup theirs = backUp(other, 0);
      backUp(store, 1);
      Backup second = backUp(store, 2);

      ONE.apply(target, second);

      assertThat(names()).containsExactly(theirs.name(), second.name());
      assertRestorable(theirs);
      assertRestorable(second);
    }
  }

  @Test
  void deletesLeftoversOfInterruptedBackup() throws Exception {
    Backup backup = backUp(store, 0);
    target.write("files/" + Chunks.sha256(new byte[] {1}), new byte[] {1});
    Files.writeString(
        Files.createDirectories(root.resolve("target/partial"))
            .resolve(UUID.randomUUID().toString()),
        "half");

    assertThat(ONE.apply(target, backup).orElseThrow().bytes()).isEqualTo(1 + "half".length());
    assertRestorable(backup);
  }

  @Test
  void concurrentDeletionsDoNotRemoveEachOthersLeases() throws Exception {
    Callable<Void> deletions =
        () -> {
          for (int i = 0; i < 100; i++) {
            assertThat(Deletion.run(target, backups -> List.of())).isPresent();
          }
          return null;
        };
    ExecutorService pool = Executors.newCachedThreadPool();
    try {
      for (Future<Void> result : pool.invokeAll(Collections.nCopies(3, deletions))) {
        result.get();
      }
    } finally {
      pool.shutdownNow();
    }
    assertThat(target.list("marks")).isEmpty();
  }

  @Test
  void noChunkIsDeletedWhileABackupIsWritten() throws Exception {
    Backup first = backUp(store, 0);
    store.append(1);
    try (CopiedStore copy = store.copy()) {
      CopiedStore deletingMeanwhile =
          new CopiedStore() {
            @Override
            public io.varve.proto.v1.StoreCopy description() {
              return copy.description();
            }

            @Override
            public InputStream open(StoreFile file) throws IOException {
              assertThat(ONE.apply(target, first)).isEmpty();
              return copy.open(file);
            }

            @Override
            public void close() {}
          };
      Backup second = SmallStore.backUp(deletingMeanwhile, target, BEGIN.plusSeconds(1)).backup();

      assertRestorable(second);
      assertThat(ONE.apply(target, first)).isPresent();
    }
  }

  @Test
  void backupWaitsForDeletionLeaseUnlessExpired() throws Exception {
    TargetLease deleting = TargetLease.deleting(target, InstantSource.system());
    CompletableFuture<TargetLease> writing =
        CompletableFuture.supplyAsync(() -> {
          try {
            return TargetLease.writing(target);
          } catch (IOException | InterruptedException e) {
            throw new IllegalStateException(e);
          }
        });
    while (target.list("marks").size() < 2) {
      Thread.onSpinWait();
    }
    assertThat(writing).isNotDone();
    deleting.close();
    writing.get(10, TimeUnit.SECONDS).close();

    String dead = "marks/deletes-" + UUID.randomUUID();
    target.write(dead, new byte[0]);
    Files.setLastModifiedTime(
        root.resolve("target/" + dead), FileTime.from(Instant.now().minus(Duration.ofMinutes(11))));
    TargetLease.writing(target).close();
  }

  @Test
  void corruptManifestBlocksChunkDeletion() throws Exception {
    Backup first = backUp(store, 0);
    Backup second = backUp(store, 1);
    target.write("backups/20261201T000000.000Z-9.json", new byte[] {'{'});
    int chunks = target.list("files").size();

    assertThatThrownBy(() -> ONE.apply(target, second))
        .isInstanceOf(BrokenBackupException.class)
        .hasMessageContaining("20261201T000000.000Z-9.json");
    assertThat(names()).containsExactly(first.name(), second.name());
    assertThatThrownBy(() -> Deletion.run(target, all -> List.of(first.name())))
        .hasMessageStartingWith("deleted [" + first.name() + "], but not all of their files");
    assertThat(target.list("files")).hasSize(chunks);
  }

  @Test
  void futureDatedBackupIsPrunedLikeAnyOlderOne() throws Exception {
    backUp(store, 365);
    backUp(store, 1);
    Backup made = backUp(store, 2);

    ONE.apply(target, made);

    assertThat(names()).containsExactly(made.name());
  }

  @Test
  void keepsJustWrittenBackupEvenIfAnotherHasAHigherHead() throws Exception {
    store.append(1);
    try (CopiedStore lagging = store.copy()) {
      Backup fuller = backUp(store, 0);
      Backup made = SmallStore.backUp(lagging, target, BEGIN.plusSeconds(1)).backup();

      ONE.apply(target, made);

      assertThat(names()).containsExactly(made.name(), fuller.name());
    }
  }

  @Test
  void keepsLastIntactBackupWhenNewestLacksChunks() throws Exception {
    Backup sound = backUp(store, 0);
    List<BackupTarget.Item> itsChunks = target.list("files");
    Backup broken = backUp(store, 1);
    target.delete(
        target.list("files").stream()
            .filter(chunk -> !itsChunks.contains(chunk))
            .map(BackupTarget.Item::name)
            .toList());

    ONE.apply(target, broken);

    assertThat(names()).containsExactly(sound.name(), broken.name());
    assertRestorable(sound);
  }

  @Test
  void pausedDeletionStopsOnceItsLeaseHasLapsed() throws Exception {
    Backup backup = backUp(store, 0);
    List<BackupTarget.Item> chunks = target.list("files");
    Path first = root.resolve("target").resolve(chunks.get(0).name());
    InstantSource pausesAfterFirst =
        () -> Files.exists(first) ? BEGIN : BEGIN.plus(Duration.ofHours(1));

    assertThatThrownBy(
            () -> Deletion.run(target, all -> List.of(backup.name()), Set.of(), pausesAfterFirst))
        .hasMessageContaining("may lack " + chunks.get(0).name());

    assertThat(target.list("files")).isNotEmpty().hasSize(chunks.size() - 1);
  }

  @Test
  void renewalDoesNotHideALapsedLease() throws IOException {
    AtomicLong minutes = new AtomicLong();
    try (TargetLease lease =
        new TargetLease(target, "marks/writes-", () -> Instant.ofEpochSecond(60 * minutes.get()))) {
      minutes.set(4);
      lease.renew();
      minutes.set(8);
      lease.requireKept();

      minutes.set(20);
      lease.renew();

      assertThatThrownBy(lease::requireKept).hasMessageContaining("could not renew its lease");
    }
  }
}
