package io.varve.backup;

import com.google.common.collect.Iterables;
import com.google.common.hash.HashCode;
import com.google.common.hash.Hashing;
import io.varve.node.removal.ErasureRecord;
import io.varve.node.restore.Restoration;
import io.varve.proto.v1.Filter;
import io.varve.proto.v1.RecordedEvent;
import io.varve.sources.RevocationTypes;
import io.varve.sources.SystemSource;
import java.io.IOException;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/**
 * Reads the revocations stored alongside a target's backups, so that restoring an earlier state
 * does not bring back revoked access. Erasures, drops, moves and withdrawals of shares count as
 * revocations here.
 */
public final class Revocations {

  static final Filter REVOKING = revoking();

  /** About 600,000 of the smallest records, whose hashes take 60 MiB. */
  private static final long BYTES_PER_PASS = 128 << 20;

  private final BackupTarget target;
  private final long bytesPerPass;

  public Revocations(BackupTarget target) {
    this(target, BYTES_PER_PASS);
  }

  Revocations(BackupTarget target, long bytesPerPass) {
    this.target = target;
    this.bytesPerPass = bytesPerPass;
  }

  private static Filter revoking() {
    Filter.Builder filter = Filter.newBuilder();
    for (SystemSource source : SystemSource.values()) {
      if (source.onRestore().changesLogs()) {
        filter.addAnyOfBuilder().setSource(source.source());
      } else if (source.onRestore() == SystemSource.OnRestore.REVOKE) {
        filter.addAnyOfBuilder().setSource(source.source()).addAllTypes(RevocationTypes.ALL);
      }
    }
    return filter.build();
  }

  /**
   * Verifies the revocation files of a backup's log and its related logs.
   *
   * @return a reader of the distinct revocations that a restored state of the backup lacks. Drops
   *     and moves in another fork of the history have the tag {@link ErasureRecord#OTHER_BRANCH}
   * @throws BrokenBackupException if a file is damaged
   */
  public Restoration.LaterRecords lackedBy(Backup backup) throws IOException {
    BackupCatalog catalog = new Backups(target).list(broken -> {});
    Restoration.LaterRecords records =
        (position, action) -> {
          for (String folder : RevocationFiles.FOLDERS) {
            read(catalog, backup, folder, position, action);
          }
        };
    records.read(0, event -> {});
    return records;
  }

  private void read(
      BackupCatalog catalog,
      Backup backup,
      String folder,
      long position,
      Consumer<RecordedEvent> action)
      throws IOException {
    UUID log = backup.unconfirmedBranch().orElse(backup.logIdentity());
    Lineage lineage = Lineage.read(target);
    lineage.requireReadable();
    // The restored state's own records come first, so that their repeats are skipped.
    Map<UUID, RevocationFiles> lists = new LinkedHashMap<>();
    for (UUID other :
        Iterables.concat(
            List.of(log, backup.logIdentity()), RevocationFiles.logs(target, folder))) {
      if (!lists.containsKey(other) && lineage.related(log, other)) {
        lists.put(other, new RevocationFiles(target, folder, other));
      }
    }
    // Only related logs repeat each other's records.
    BitSet repeats = lists.size() == 1 ? new BitSet() : findRepeats(lists.values());
    AtomicInteger index = new AtomicInteger();
    for (Map.Entry<UUID, RevocationFiles> list : lists.entrySet()) {
      long shared = lineage.sharedUpTo(log, list.getKey()).orElseThrow();
      boolean own = list.getKey().equals(log) || list.getKey().equals(backup.logIdentity());
      long after = own ? Math.min(position, shared) : 0;
      boolean abandoned = !own && catalog.isAbandoned(list.getKey());
      boolean skipsDrops = abandoned || (!own && shared < backup.head());
      // If that branch has replaced the backup's, the logs that it has moved live elsewhere.
      boolean skipsMoves = abandoned || (skipsDrops && !catalog.hasReplaced(list.getKey(), backup));
      list.getValue()
          .read(event -> {
            if (!repeats.get(index.getAndIncrement()) && event.getPosition() > after) {
              boolean move = event.getSource().equals(SystemSource.MOVES.source());
              action.accept(
                  (move ? skipsMoves : skipsDrops) ? ErasureRecord.inOtherBranch(event) : event);
            }
          });
    }
  }

  /**
   * The indexes of the records that repeat an earlier one. Each pass holds one partition of the
   * hashes.
   */
  private BitSet findRepeats(Collection<RevocationFiles> lists) throws IOException {
    long passes = 1 + lists.stream().mapToLong(RevocationFiles::bytes).sum() / bytesPerPass;
    BitSet repeats = new BitSet();
    for (long pass = 0; pass < passes; pass++) {
      long partition = pass;
      Set<HashCode> seen = new HashSet<>();
      AtomicInteger next = new AtomicInteger();
      for (RevocationFiles list : lists) {
        list.read(event -> {
          int index = next.getAndIncrement();
          HashCode hash = identity(event);
          if (Math.floorMod(hash.asLong(), passes) == partition && !seen.add(hash)) {
            repeats.set(index);
          }
        });
      }
    }
    return repeats;
  }

  /** Returns a hash that identifies a revocation however often restores have replayed it. */
  private static HashCode identity(RecordedEvent event) {
    return Hashing.sha256()
        .hashBytes(Restoration.repeated(event).toBuilder().clearTags().build().toByteArray());
  }
}
