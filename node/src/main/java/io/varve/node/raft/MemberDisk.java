package io.varve.node.raft;

import io.varve.node.config.DataLayout;
import io.varve.node.disk.DiskDamage;
import io.varve.node.disk.DiskFailure;
import io.varve.node.disk.DiskProbe;
import io.varve.node.disk.SyncedMark;
import io.varve.node.membership.LocalRaftServer;
import io.varve.statemachine.CorruptStoreException;
import io.varve.statemachine.ratis.DiskGuard;
import io.varve.statemachine.snapshot.FileTrees;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The disk of one running Raft server. Syncs the directory, which Ratis does not, and records the
 * first failure. Thread-safe.
 */
public final class MemberDisk implements DiskGuard, LocalRaftServer.Disk, AutoCloseable {

  /** Changes closer together than this may get the same modification time. */
  private static final long STAMP_MILLIS = TimeUnit.SECONDS.toMillis(1);

  private final Path directory;
  private final SyncedMark mark;
  private final SyncedMark committed;
  private final Path divergedFile;
  private final DiskDamage damage;
  private final Runnable onFailure;
  private volatile LongSupplier syncedIndex = () -> SyncedMark.NONE;
  private volatile @Nullable DiskFailure failure;
  private volatile boolean unusable;
  private volatile boolean diverged;

  /** The directory's mtime at its last sync; −1 if a later change could have the same mtime. */
  private long settledMillis = -1;

  /**
   * @param directory where Ratis keeps the log, the term and the vote
   * @param damage notified of corrupt data
   * @param onFailure called on each failure, on any thread; must return quickly
   * @throws IOException if the marks cannot be opened
   */
  public MemberDisk(DataLayout layout, Path directory, DiskDamage damage, Runnable onFailure)
      throws IOException {
    this.directory = directory;
    this.divergedFile = layout.divergedFile();
    this.damage = damage;
    this.onFailure = onFailure;
    this.mark = SyncedMark.open(layout.syncedMarkFile());
    try {
      this.committed = SyncedMark.open(layout.committedMarkFile());
    } catch (IOException e) {
      mark.close();
      throw e;
    }
  }

  @Override
  public void onCommitted(long index) {
    if (index > committed.index()) {
      committed.follow(() -> index);
    }
  }

  /** The highest commit index this node has seen; may be lower after a power cut. */
  long committedIndex() {
    return committed.index();
  }

  /** Records that a leader contradicts a committed entry. This member must stop for good. */
  synchronized void onDiverged(String why) {
    if (diverged) {
      return;
    }
    try {
      FileTrees.write(divergedFile, why);
      diverged = true;
      onFailure.run();
    } catch (UncheckedIOException e) {
      onDiskFailure("cannot record that " + why, e);
    }
  }

  boolean hasDiverged() {
    return diverged;
  }

  /** Sets the source of the log's flush index. */
  void follow(LongSupplier index) {
    syncedIndex = index;
  }

  @Override
  public void noteSynced() {
    mark.follow(syncedIndex);
  }

  @Override
  public @Nullable DiskFailure failure() {
    return failure;
  }

  @Override
  public void beforeLogSync() throws IOException {
    noteSynced();
    syncNames();
  }

  @Override
  public void beforeLogTruncation(long first) throws IOException {
    mark.lowerBelow(first);
  }

  @Override
  public void onDiskFailure(String what, Throwable cause) {
    synchronized (this) {
      if (failure == null) {
        failure = new DiskFailure(what, cause);
      }
    }
    onFailure.run();
  }

  @Override
  public void onDamage(CorruptStoreException cause) {
    unusable = true;
    damage.damaged("the store", cause);
  }

  /**
   * Checks the closed segments at and just after {@code index} following a read error.
   *
   * @return whether one is corrupt, so that retrying is pointless
   */
  boolean isLogDamaged(long index) {
    Optional<String> damaged = new RaftLogFiles(directory).damagedFileAt(index);
    damaged.ifPresent(why -> damage.damaged("the Raft log", new CorruptStoreException(why)));
    return damaged.isPresent();
  }

  @Override
  public boolean unusable() {
    return unusable;
  }

  /**
   * Makes this node's vote for itself durable.
   *
   * @throws UncheckedIOException if the disk fails: this node must not lead
   */
  void requireDurableVote() {
    try {
      syncNames();
    } catch (IOException e) {
      onDiskFailure("a vote cannot be written", e);
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void onSuspicion(Throwable cause) {
    DiskProbe.failure(directory).ifPresent(why -> onDiskFailure(why, cause));
  }

  /**
   * Syncs Ratis's directory, which makes new segments and the renamed vote file durable. Costs only
   * a stat if nothing has changed.
   */
  synchronized void syncNames() throws IOException {
    long changedMillis = Files.getLastModifiedTime(directory).toMillis();
    if (changedMillis == settledMillis) {
      return;
    }
    long nowMillis = System.currentTimeMillis();
    try {
      FileTrees.syncDirectory(directory);
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
    boolean settled = nowMillis - changedMillis > STAMP_MILLIS;
    settledMillis = settled ? changedMillis : -1;
  }

  @Override
  public void close() {
    mark.close();
    committed.close();
  }
}
