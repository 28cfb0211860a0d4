package io.varve.statemachine.ratis;

import io.varve.statemachine.AppendOutcome;
import io.varve.statemachine.CorruptStoreException;
import io.varve.statemachine.StoreDiskException;
import io.varve.statemachine.core.StoreCore;
import io.varve.statemachine.snapshot.LiveStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.protocol.ClientInvocationId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.StateMachineStorage;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.function.CheckedRunnable;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes committed entries to the core in order, on Ratis's apply thread.
 *
 * <p>Ratis replays from its latest snapshot, so entries that the store already has are skipped. An
 * exception in apply halts the node, because Ratis would log it and continue with the next entry. A
 * disk error instead suspends the node until the disk works again.
 */
public final class VarveStateMachine extends BaseStateMachine {

  private static final Logger LOG = LoggerFactory.getLogger(VarveStateMachine.class);

  /** Ratis's approximate overhead per entry. */
  private static final long ENTRY_OVERHEAD_BYTES = 64;

  private final LiveStore store;
  private final ApplyListener listener;
  private final Halt halt;
  private final DiskGuard disk;
  private final RatisSnapshots snapshots;

  /** The newest index that Ratis has delivered, which may be behind the store's. */
  private volatile long delivered = RaftLog.INVALID_LOG_INDEX;

  private final AtomicLong snapshotsInstalled = new AtomicLong();
  private volatile boolean halted;
  private volatile boolean installing;

  /**
   * Whether a disk failure has disabled this state machine until it is replaced. Entries are then
   * ignored instead of failed: on close Ratis joins its apply thread, which never ends if an
   * exception occurs during the join.
   */
  private volatile boolean abandoned;

  private volatile boolean replaying = true;

  /**
   * Creates the state machine.
   *
   * @param store closed by the caller, after the Raft server
   * @param listener receives outcomes
   * @param halt called if an entry cannot be applied
   * @param disk guards writes, and receives disk failures
   * @param policy when to take snapshots
   */
  public VarveStateMachine(
      LiveStore store, ApplyListener listener, Halt halt, DiskGuard disk, SnapshotPolicy policy) {
    this.store = store;
    this.listener = listener;
    this.halt = halt;
    this.disk = disk;
    this.snapshots = new RatisSnapshots(policy, () -> delivered);
  }

  /** The number of received snapshots that this node has installed since it started. */
  public long snapshotsInstalled() {
    return snapshotsInstalled.get();
  }

  /** Whether a received snapshot is being verified or is replacing the store. */
  public boolean isInstalling() {
    return installing;
  }

  public RatisSnapshots snapshots() {
    return snapshots;
  }

  @Override
  public void initialize(RaftServer server, RaftGroupId groupId, RaftStorage storage)
      throws IOException {
    getLifeCycle()
        .startAndTransition(
            () -> {
              super.initialize(server, groupId, storage);
              snapshots.init(storage);
              try {
                adoptNewerSnapshot();
              } catch (CorruptStoreException e) {
                // The server must start for the node to notice, and to leave its group.
                abandon(e);
              } catch (StoreDiskException | UncheckedIOException e) {
                abandon("a snapshot cannot be adopted", e);
              }
              snapshots.start(server, groupId, store, this::flush, this::abandon);
            },
            IOException.class);
  }

  private void flush() {
    try {
      store.core().flush();
    } catch (StoreDiskException e) {
      disk.onDiskFailure("the store cannot be written", e);
      throw e;
    } catch (CorruptStoreException e) {
      store.damage().damaged("the store", e);
      throw e;
    }
  }

  /** Stops applying, since any later entry may need the corrupt data. */
  private void abandon(CorruptStoreException damage) {
    abandoned = true;
    disk.onDamage(damage);
  }

  /** Stops applying. The unwritten entries remain in the Raft log. */
  private void abandon(String what, Exception failure) {
    abandoned = true;
    disk.onDiskFailure(what, failure);
  }

  /** Replaces the store with the latest snapshot, if that is newer. */
  private void adoptNewerSnapshot() {
    snapshots
        .newest()
        .filter(snapshot -> snapshot.index() > store.core().appliedIndex())
        .ifPresent(snapshot -> {
          LOG.info(
              "{}: the store is at index {}; replacing it by the snapshot at {}",
              getId(),
              store.core().appliedIndex(),
              snapshot.index());
          long started = System.nanoTime();
          store.replace(snapshot);
          LOG.info(
              "{}: replaced the store ({} bytes) in {} ms",
              getId(),
              snapshot.bytes(),
              (System.nanoTime() - started) / 1_000_000);
        });
    long newest = snapshots.newest().map(s -> s.index()).orElse(RaftLog.INVALID_LOG_INDEX);
    delivered = newest;
    replaying = newest < store.core().appliedIndex();
    setLastAppliedTermIndex(
        TermIndex.valueOf(store.core().appliedTerm(), store.core().appliedIndex()));
  }

  @Override
  public StateMachineStorage getStateMachineStorage() {
    return snapshots;
  }

  @Override
  public @Nullable SnapshotInfo getLatestSnapshot() {
    return snapshots.getLatestSnapshot();
  }

  @Override
  public TransactionContext preAppendTransaction(TransactionContext transaction) {
    RaftClientRequest request = transaction.getClientRequest();
    if (request != null) {
      listener.onLogging(ClientInvocationId.valueOf(request));
    }
    return transaction;
  }

  @Override
  public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
    orHalt(() -> apply(transaction.getLogEntry()));
    return CompletableFuture.completedFuture(Message.EMPTY);
  }

  private void orHalt(Runnable work) {
    if (halted) {
      throw new IllegalStateException("halted");
    }
    if (abandoned) {
      return;
    }
    try {
      work.run();
    } catch (StoreDiskException e) {
      abandon("the store cannot be written", e);
    } catch (CorruptStoreException e) {
      abandon(e);
    } catch (Throwable e) {
      halted = true;
      halt.halt("cannot apply a committed entry", e);
      // Ends Ratis's apply thread if halt() returns, as in tests.
      throw new IllegalStateException("halted", e);
    }
  }

  private void apply(LogEntryProto entry) {
    long term = entry.getTerm();
    long index = entry.getIndex();
    StateMachineLogEntryProto body = entry.getStateMachineLogEntry();
    ByteBuffer command = body.getLogData().asReadOnlyByteBuffer();
    StoreCore core = store.core();
    if (index > core.appliedIndex()) {
      disk.onCommitted(index);
      long began = System.nanoTime();
      List<AppendOutcome> outcomes = core.apply(term, index, command).outcomes();
      listener.onApplyTime(System.nanoTime() - began, outcomes.size());
      setLastAppliedTermIndex(TermIndex.valueOf(term, index));
      store.switchReadersIfCaughtUp();
      listener.onOutcomes(ClientInvocationId.valueOf(body), outcomes);
      listener.onApplied(index, core.reader().head());
    }
    passed(index, command.remaining());
  }

  /** Called for configuration and metadata entries. */
  @Override
  public void notifyTermIndexUpdated(long term, long index) {
    orHalt(() -> advance(term, index));
  }

  private void advance(long term, long index) {
    StoreCore core = store.core();
    if (index > core.appliedIndex()) {
      core.advance(term, index);
      store.switchReadersIfCaughtUp();
      setLastAppliedTermIndex(TermIndex.valueOf(term, index));
      listener.onApplied(index, core.reader().head());
    }
    passed(index, 0);
  }

  private void passed(long index, long bytes) {
    delivered = index;
    if (replaying && index >= store.core().appliedIndex()) {
      replaying = false;
    }
    snapshots.logged(bytes + ENTRY_OVERHEAD_BYTES, !replaying);
  }

  /**
   * Takes a snapshot. Only the checkpoint blocks apply; checksums and the rename follow on another
   * thread.
   *
   * @return the index up to which the Raft log may be purged, or −1
   */
  @Override
  public long takeSnapshot() {
    StoreCore core = store.core();
    if (halted || abandoned || replaying || delivered != core.appliedIndex()) {
      // Ratis is behind the store, so the checkpoint would have an index it has not reached.
      return RaftLog.INVALID_LOG_INDEX;
    }
    try {
      return snapshots.take(core);
    } catch (StoreDiskException | UncheckedIOException e) {
      abandon("a snapshot cannot be written", e);
    } catch (CorruptStoreException e) {
      abandon(e);
    }
    return RaftLog.INVALID_LOG_INDEX;
  }

  @Override
  public CompletableFuture<Void> flush(long index) {
    return guarded(disk::beforeLogSync);
  }

  @Override
  public CompletableFuture<Void> truncate(long index) {
    return guarded(() -> disk.beforeLogTruncation(index));
  }

  /** Runs a hook. Ratis waits for the future, and treats its failure as a failed write. */
  private static CompletableFuture<Void> guarded(CheckedRunnable<IOException> work) {
    try {
      work.run();
      return CompletableFuture.completedFuture(null);
    } catch (IOException | UncheckedIOException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /** Reports the failure: Ratis rejects later writes, but keeps answering its peers from memory. */
  @Override
  public void notifyLogFailed(Throwable cause, @Nullable LogEntryProto failedEntry) {
    disk.onDiskFailure("the Raft log cannot be written", cause);
  }

  /**
   * Called before Ratis publishes a received snapshot. After a failure this state machine accepts
   * no further snapshot, so the node is notified to restart the Raft server.
   */
  @Override
  public void pause() {
    getLifeCycle().transition(LifeCycle.State.PAUSING);
    try {
      snapshots.pause();
    } catch (UncheckedIOException e) {
      abandon("a received snapshot cannot be written", e);
      throw e;
    }
    getLifeCycle().transition(LifeCycle.State.PAUSED);
  }

  /** Called on the apply thread after Ratis has published a received snapshot. */
  @Override
  public void reinitialize() throws IOException {
    installing = true;
    try {
      snapshots.resume();
      adoptNewerSnapshot();
      snapshotsInstalled.incrementAndGet();
    } catch (StoreDiskException | UncheckedIOException e) {
      abandon("an installed snapshot cannot be adopted", e);
    } catch (CorruptStoreException e) {
      abandon(e);
    } catch (Throwable e) {
      halted = true;
      halt.halt("cannot adopt an installed snapshot", e);
      throw new IOException("halted", e);
    } finally {
      installing = false;
    }
    if (getLifeCycleState() == LifeCycle.State.PAUSED) {
      getLifeCycle().transition(LifeCycle.State.STARTING);
      getLifeCycle().transition(LifeCycle.State.RUNNING);
    }
    if (!abandoned) {
      listener.onApplied(store.core().appliedIndex(), store.core().reader().head());
    }
  }

  @Override
  public void close() {
    snapshots.close();
  }
}
