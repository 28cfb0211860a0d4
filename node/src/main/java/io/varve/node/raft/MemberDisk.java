package io.varve.node.raft;

import io.varve.node.config.DataLayout;
import io.varve.node.disk.DiskDamage;
import io.varve.node.disk.DiskFailure;
import io.varve.node.disk.DiskProbe;
import io.varve.node.disk.SyncedMark;
import io.varve.node.membership.GroupMember;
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
 * The disk beneath one running Raft server: makes durable what Ratis leaves to chance, the names of
 * files, and remembers the first failure. Thread-safe.
 */
public final class MemberDisk implements DiskGuard, GroupMember.Disk, AutoCloseable {

  /** A file system may stamp two changes alike that are less than this apart. */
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

  /** When the directory had last changed as it was last synced, if nothing can hide behind it. */
  private long settledMillis = -1;

  /**
   * @param directory where Ratis keeps the log, the term and the vote
   * @param damage is told of what cannot be read any more
   * @param onFailure called at each failure, on any thread; must be short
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

  /** The newest index that this node has ever known as committed, unless a power cut hid it. */
  long committedIndex() {
    return committed.index();
  }

  /** A leader contradicts what is committed: this member must end, and never start again. */
  synchronized void onDiverged(String why) {
    if (diverged) {
      return;
    }
    try {
      FileTrees.write(divergedFile, why);
      diverged = true;
      onFailure.run();
    } catch (UncheckedIOException e) {
      onDiskFailure("cannot note that " + why, e);
    }
  }

  boolean hasDiverged() {
    return diverged;
  }

  /** Where to ask up to which index the log is synced. */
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
   * An entry at or soon after an index could not be read back from the log. Looks for the reason in
   * the closed files there.
   *
   * @return whether one of them is damaged, and nothing that needs it can go on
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
   * Makes the names in Ratis's directory durable: a new log file, or a vote, whose file is replaced
   * by renaming. Costs a look at the directory's time when nothing has changed.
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
