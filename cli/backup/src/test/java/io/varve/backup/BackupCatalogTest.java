package io.varve.backup;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.varve.proto.v1.StoreSummary;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which backup is the newest, and which ones retention may delete. */
class BackupCatalogTest {
  private static final UUID LOG = new UUID(1, 1);
  private static final UUID RESTORED = new UUID(2, 2);
  private static final UUID SIBLING = new UUID(3, 3);

  private final BackupTarget target;
  private long sequence;

  BackupCatalogTest(@TempDir Path directory) {
    target = new DirectoryTarget(directory);
  }

  @Test
  void backupsAreOrderedByRaftTermAndIndexNotByHead() throws IOException {
    Backup newest = write(LOG, "n1", 5, entry(3, 90));
    Backup standby = write(LOG, "n2", 5, entry(3, 40));
    Backup isolatedLeader = write(LOG, "n3", 9, entry(2, 200));

    assertThat(catalog().all()).containsExactly(isolatedLeader, standby, newest);
    assertThat(catalog().possiblyNewerThan(newest)).isEmpty();
    new Retention(1, Optional.empty()).apply(target, isolatedLeader);
    assertThat(catalog().all()).containsExactly(isolatedLeader, newest);
  }

  @Test
  void manifestWithoutSummaryKeepsItsOrderAndIsKeptWhilePossiblyNewest() throws IOException {
    Backup old = write(LOG, "n1", 4, Optional.empty());
    Backup doubtful = write(LOG, "n1", 5, Optional.empty());
    Backup standby = write(LOG, "n2", 5, entry(3, 40));

    assertThat(catalog().all()).containsExactly(old, doubtful, standby);
    assertThat(catalog().possiblyNewerThan(standby)).containsExactly(doubtful);
    new Retention(1, Optional.empty()).apply(target, standby);
    assertThat(catalog().all()).containsExactly(doubtful, standby);

    Backup later = write(LOG, "n2", 6, entry(3, 50));
    new Retention(1, Optional.empty()).apply(target, later);
    assertThat(catalog().all()).containsExactly(later);
  }

  @Test
  void siblingForksAreSeparateHistories() throws IOException {
    write(LOG, "n1", 9, entry(5, 100));
    Lineage.noteFork(target, RESTORED, LOG, 9);
    Backup restored = write(RESTORED, "n1", 10, entry(2, 3));
    assertThat(catalog().newestOfEachHistory()).containsExactly(restored);

    Lineage.noteFork(target, SIBLING, LOG, 9);
    Backup sibling = write(SIBLING, "n1", 10, entry(2, 3));
    assertThat(catalog().newestOfEachHistory()).containsExactly(restored, sibling);
  }

  @Test
  void trialRestoreDoesNotSupersedeAnAncestorWithLaterBackups() throws IOException {
    write(LOG, "n1", 9, entry(5, 100));
    Lineage.noteFork(target, RESTORED, LOG, 9);
    Backup trial = write(RESTORED, "n1", 10, entry(2, 3));
    Backup living = write(LOG, "n1", 10, entry(5, 900));

    assertThat(catalog().newestOfEachHistory()).containsExactly(trial, living);
  }

  private BackupCatalog catalog() throws IOException {
    return new Backups(target).list(broken -> {});
  }

  private static Optional<StoreSummary> entry(long term, long index) {
    return Optional.of(
        StoreSummary.newBuilder()
            .setRaftTerm(term)
            .setRaftIndex(index)
            .setHash(ByteString.copyFrom(new byte[32]))
            .build());
  }

  private Backup write(UUID log, String node, long head, Optional<StoreSummary> summary)
      throws IOException {
    Backup backup = described(++sequence, log, node, head, 0, summary);
    target.write(Backups.manifest(backup.name()), new Manifest(backup, List.of()).write());
    return backup;
  }

  static Backup described(
      long sequence,
      UUID log,
      String node,
      long head,
      long unconfirmedFrom,
      Optional<StoreSummary> summary) {
    Instant taken = Instant.ofEpochSecond(sequence);
    return new Backup(
        Backup.name(taken, head),
        sequence,
        taken,
        Optional.empty(),
        "a test",
        node,
        log,
        log,
        "default",
        head,
        "0".repeat(64),
        Optional.empty(),
        5,
        unconfirmedFrom,
        Map.of(),
        0,
        summary);
  }
}
