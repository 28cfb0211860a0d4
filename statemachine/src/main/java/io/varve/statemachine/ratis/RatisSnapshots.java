package io.varve.statemachine.ratis;

import io.varve.statemachine.CorruptStoreException;
import io.varve.statemachine.core.StoreCore;
import io.varve.statemachine.snapshot.FileTrees;
import io.varve.statemachine.snapshot.LiveStore;
import io.varve.statemachine.snapshot.SnapshotDirectory;
import io.varve.statemachine.snapshot.StoreSnapshot;
import io.varve.statemachine.store.LogStore;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.SnapshotManagementRequest;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.SnapshotRetentionPolicy;
import org.apache.ratis.statemachine.StateMachineStorage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages snapshots for Ratis: the latest one and its files, when to take the next, and how far the
 * Raft log may be purged.
 *
 * <p>A snapshot is invisible until it is complete. While one is being sent, both it and the log
 * after it are retained, so that the follower can catch up from it.
 */
public final class RatisSnapshots implements StateMachineStorage, AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(RatisSnapshots.class);

  /** Ratis asks for the file list with every chunk; a transfer idle this long counts as over. */
  private static final long SENDING_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** The timeout for Ratis to handle a snapshot request. */
  private static final long REQUEST_TIMEOUT_MILLIS = 60_000;

  /** The interval for syncing incoming files, which keeps the final sync short. */
  private static final long SYNC_MILLIS = 500;

  private static final AtomicLong CALLS = new AtomicLong();

  private final SnapshotPolicy policy;
  private final LongSupplier committedIndex;
  private final ClientId clientId = ClientId.randomId();
  private final ScheduledExecutorService worker;

  /** When the files of a snapshot, by index, were last asked for. */
  private final Map<Long, Long> sentAt = new ConcurrentHashMap<>();

  private final Object publishing = new Object();
  private @Nullable SnapshotDirectory directory;
  private @Nullable File publishedDirectory;
  private @Nullable File temporaryDirectory;
  private boolean paused;

  /** The received transfers at the last {@link #pause}. */
  private List<Path> installing = List.of();

  private @Nullable CompletableFuture<Void> finishing;

  private @Nullable RaftServer server;
  private @Nullable RaftGroupId groupId;
  private Runnable flush = () -> {};
  private BiConsumer<String, Exception> onDiskFailure = (what, cause) -> {};
  private @Nullable LiveStore store;

  /** The indexes of corrupt snapshots, which are never sent and are deleted once replaced. */
  private final Set<Long> damaged = ConcurrentHashMap.newKeySet();

  private volatile @Nullable Published newest;
  private volatile boolean requested;
  private volatile boolean closed;
  private volatile long maxHoldNanos;
  private volatile long receivedBytes;
  private final AtomicLong taken = new AtomicLong();

  // Apply thread only.
  private long bytesSinceSnapshot;

  RatisSnapshots(SnapshotPolicy policy, LongSupplier committedIndex) {
    this.committedIndex = committedIndex;
    this.policy = policy;
    this.worker =
        Executors.newSingleThreadScheduledExecutor(task -> {
          Thread thread = new Thread(task, "varve-snapshots");
          thread.setDaemon(true);
          return thread;
        });
  }

  @Override
  public void init(RaftStorage storage) {
    File published = storage.getStorageDir().getStateMachineDir();
    File temporary = storage.getStorageDir().getTmpDir();
    publishedDirectory = published;
    temporaryDirectory = temporary;
    SnapshotDirectory opened = SnapshotDirectory.open(published.toPath(), temporary.toPath());
    directory = opened;
    newest = opened.latest().map(Published::new).orElse(null);
  }

  /**
   * Starts the background work.
   *
   * @param raftServer receives the snapshot requests
   * @param live the store to take snapshots of
   * @param flusher flushes the store concurrently with apply, before the checkpoint blocks apply
   * @param onFailure called if an incoming snapshot cannot be written; on any thread, repeatedly
   */
  void start(
      RaftServer raftServer,
      RaftGroupId group,
      LiveStore live,
      Runnable flusher,
      BiConsumer<String, Exception> onFailure) {
    this.server = raftServer;
    this.groupId = group;
    this.store = live;
    this.flush = flusher;
    this.onDiskFailure = onFailure;
    var _ =
        worker.scheduleWithFixedDelay(
            this::maintainTransfers, SYNC_MILLIS, SYNC_MILLIS, TimeUnit.MILLISECONDS);
  }

  private void maintainTransfers() {
    try {
      synchronized (publishing) {
        if (!paused) {
          directory().deleteAbandoned(committedIndex.getAsLong());
          directory().syncReceived();
          receivedBytes = directory().receivedBytes();
        } else {
          requireInstalled();
        }
      }
    } catch (RuntimeException e) {
      if (e instanceof UncheckedIOException && !(e.getCause() instanceof FileSystemException)) {
        onDiskFailure.accept("a received snapshot cannot be written", e);
      } else {
        LOG.debug("cannot sync or clean up incoming snapshot files; will retry", e);
      }
    }
  }

  /**
   * Detects a failed rename of a received snapshot, which Ratis does not report. Installations are
   * sequential, so the previous transfer must have been moved by the time the next starts.
   */
  private void requireInstalled() {
    List<Path> received = directory().received();
    if (!installing.isEmpty()
        && received.size() > installing.size()
        && received.containsAll(installing)) {
      throw new UncheckedIOException(new IOException("it could not be renamed: " + installing));
    }
  }

  private SnapshotDirectory directory() {
    return initialized(directory);
  }

  private static <T> T initialized(@Nullable T field) {
    if (field == null) {
      throw new IllegalStateException("not initialized");
    }
    return field;
  }

  /** The last snapshot taken or installed. */
  public Optional<StoreSnapshot> newest() {
    Published published = newest;
    return published == null ? Optional.empty() : Optional.of(published.snapshot);
  }

  /** Abandons all earlier incoming transfers. Call before Ratis writes this one's first chunk. */
  public void beginTransfer(String requestId) {
    synchronized (publishing) {
      directory().beginTransfer(requestId);
    }
  }

  /** Whether part of another node's snapshot is on disk. */
  public boolean hasPartialTransfer() {
    return directory().hasPartialTransfer();
  }

  /** The disk space that incoming transfers take; the next transfer frees it. */
  public long partialBytes() {
    return directory().partialBytes();
  }

  /** Deletes the incoming transfers, which Ratis never resumes. The Raft server must be closed. */
  public void deletePartialTransfers() {
    synchronized (publishing) {
      try {
        directory().deleteReceived();
      } catch (UncheckedIOException e) {
        LOG.warn("cannot delete a partly received snapshot", e);
      }
    }
  }

  /** Grows while a snapshot is being received. */
  public long receivedBytes() {
    return receivedBytes;
  }

  /** How many snapshots this node has taken since it started. */
  public long taken() {
    return taken.get();
  }

  /**
   * The longest time that a checkpoint has blocked apply since the node started, in nanoseconds.
   */
  public long maxHoldNanos() {
    return maxHoldNanos;
  }

  @Override
  public @Nullable SnapshotInfo getLatestSnapshot() {
    return newest;
  }

  @Override
  public @Nullable File getSnapshotDir() {
    return publishedDirectory;
  }

  @Override
  public @Nullable File getTmpDir() {
    return temporaryDirectory;
  }

  /** Never called by Ratis: a node formats its storage itself when founding. */
  @Override
  public void format() {}

  /** Does nothing: old snapshots are deleted when the new one completes, which is later. */
  @Override
  public void cleanupOldSnapshots(SnapshotRetentionPolicy retention) {}

  /**
   * Counts Raft log bytes, and requests a snapshot at the threshold or to replace a corrupt one.
   * Apply thread only.
   */
  void logged(long bytes, boolean mayRequest) {
    bytesSinceSnapshot += bytes;
    boolean due = bytesSinceSnapshot >= policy.logBytes() || !damaged.isEmpty();
    if (mayRequest && !requested && due) {
      request();
    }
  }

  /** Asks Ratis to take a snapshot on its apply thread. Thread-safe. */
  public void request() {
    requested = true;
    RaftServer raftServer = initialized(server);
    RaftGroupId group = initialized(groupId);
    try {
      // Not on the caller's thread: Ratis takes its server lock.
      worker.execute(() -> {
        try {
          flush.run();
          var _ =
              raftServer
                  .snapshotManagementAsync(
                      SnapshotManagementRequest.newCreate(
                          clientId,
                          raftServer.getId(),
                          group,
                          CALLS.incrementAndGet(),
                          REQUEST_TIMEOUT_MILLIS,
                          1))
                  .whenComplete((reply, e) -> requested = false);
        } catch (Exception e) {
          requested = false;
          LOG.warn("cannot ask for a snapshot", e);
        }
      });
    } catch (RejectedExecutionException e) {
      requested = false;
    }
  }

  /**
   * Takes a checkpoint now and completes the snapshot in the background. Apply thread only.
   *
   * @return the index up to which the Raft log may be purged, or −1. It is that of the last
   *     complete snapshot, so that a follower can catch up from that snapshot
   */
  long take(StoreCore core) {
    CompletableFuture<Void> previous = finishing;
    long index = core.appliedIndex();
    long term = core.appliedTerm();
    boolean busy = previous != null && !previous.isDone();
    boolean nothingNew = newest().filter(snapshot -> snapshot.index() >= index).isPresent();
    if (busy || nothingNew || index < 0) {
      return RaftLog.INVALID_LOG_INDEX;
    }
    long purge = purgeIndex();
    Path target;
    synchronized (publishing) {
      if (paused || closed) {
        return RaftLog.INVALID_LOG_INDEX;
      }
      target = directory().prepare(term, index);
    }
    long started = System.nanoTime();
    core.checkpoint(target);
    long held = System.nanoTime() - started;
    maxHoldNanos = Math.max(maxHoldNanos, held);
    bytesSinceSnapshot = 0;
    CompletableFuture<Void> done = new CompletableFuture<>();
    finishing = done;
    try {
      worker.execute(() -> finish(term, index, target, held, done));
    } catch (RejectedExecutionException e) {
      done.complete(null);
    }
    return purge;
  }

  private void finish(
      long term, long index, Path checkpoint, long heldNanos, CompletableFuture<Void> done) {
    boolean published = false;
    try {
      long started = System.nanoTime();
      directory().complete(term, index, LogStore.tables(checkpoint));
      synchronized (publishing) {
        if (paused || closed) {
          LOG.info("dropping the snapshot at {}: another is being installed, or closing", index);
          return;
        }
        StoreSnapshot snapshot = directory().publish(term, index);
        newest = new Published(snapshot);
        published = true;
        LOG.info(
            "took a snapshot at term {} index {}: {} files, {} bytes; apply was held for {} ms,"
                + " completed in {} ms",
            term,
            index,
            snapshot.files().size(),
            snapshot.bytes(),
            heldNanos / 1_000_000,
            (System.nanoTime() - started) / 1_000_000);
        directory().deleteOld(policy.kept(), old -> isBeingSent(old.index()));
        directory().delete(old -> damaged.contains(old.index()));
        damaged.clear();
      }
    } catch (CorruptStoreException e) {
      store().damage().damaged("the store", e);
    } catch (RuntimeException e) {
      LOG.error("cannot complete the snapshot at {}; will retry when the next is due", index, e);
    } finally {
      if (!published) {
        deleteQuietly(checkpoint);
      }
      done.complete(null);
    }
    if (published) {
      taken.incrementAndGet();
    }
  }

  /** Tries to delete a checkpoint. Leftovers are deleted when the Raft server restarts. */
  private static void deleteQuietly(Path checkpoint) {
    try {
      FileTrees.delete(checkpoint);
    } catch (UncheckedIOException e) {
      LOG.warn("cannot delete {}", checkpoint, e);
    }
  }

  private LiveStore store() {
    return initialized(store);
  }

  /**
   * Handles a corrupt snapshot file. If the live store shares the file, the store is reported as
   * corrupt. Otherwise the snapshot is no longer sent, and is replaced as soon as there is a newer
   * entry. Thread-safe.
   *
   * @param file the file, in its snapshot's directory
   */
  public void onDamage(Path file, CorruptStoreException cause) {
    if (isOfStore(file)) {
      store().damage().damaged(file.toString(), cause);
      return;
    }
    LOG.error("a snapshot is damaged; taking another", cause);
    SnapshotDirectory.indexOf(file).ifPresent(damaged::add);
    request();
  }

  /** Whether a snapshot's file is a link to one of the store's. */
  private boolean isOfStore(Path file) {
    return store().reader().files().stream()
        .anyMatch(own -> {
          try {
            return Files.isSameFile(own.path(), file);
          } catch (IOException e) {
            return false; // One of them was deleted.
          }
        });
  }

  /**
   * Deletes all snapshots but the newest; returns false while another is being sent. Any thread.
   */
  public boolean keepOnlyNewest() {
    synchronized (publishing) {
      long newestIndex = newest().map(StoreSnapshot::index).orElse(RaftLog.INVALID_LOG_INDEX);
      if (paused
          || closed
          || sentAt.keySet().stream()
              .anyMatch(index -> index < newestIndex && isBeingSent(index))) {
        return false;
      }
      directory().deleteOld(1, old -> false);
      return true;
    }
  }

  /** Whether a snapshot may be sent to a follower. */
  public boolean isSound(SnapshotInfo snapshot) {
    return !damaged.contains(snapshot.getIndex());
  }

  /**
   * Verifies outgoing chunks against the snapshot's checksums, so that no follower receives a
   * corrupt snapshot in full. The returned iterator throws on corruption.
   *
   * @param snapshot a result of {@link #getLatestSnapshot}
   * @param chunks Ratis's chunks, in order
   */
  public Iterator<InstallSnapshotRequestProto> checked(
      SnapshotInfo snapshot, Iterator<InstallSnapshotRequestProto> chunks) {
    return new CheckedChunks(((Published) snapshot).snapshot, chunks, this::onDamage);
  }

  private boolean isBeingSent(long index) {
    Long at = sentAt.get(index);
    if (at == null) {
      return false;
    }
    if (System.nanoTime() - at < SENDING_NANOS) {
      return true;
    }
    sentAt.remove(index, at);
    return false;
  }

  private long purgeIndex() {
    // No node can recover from a corrupt snapshot, including this one after a restart.
    long complete =
        newest()
            .map(StoreSnapshot::index)
            .filter(index -> !damaged.contains(index))
            .orElse(RaftLog.INVALID_LOG_INDEX);
    boolean olderInUse =
        sentAt.keySet().stream().anyMatch(index -> index < complete && isBeingSent(index));
    return olderInUse ? RaftLog.INVALID_LOG_INDEX : complete;
  }

  /**
   * Called before Ratis replaces the published directory with a received one. Syncs the received
   * files, and suspends the publishing of local snapshots.
   */
  void pause() {
    synchronized (publishing) {
      paused = true;
      directory().syncReceived();
      installing = directory().received();
    }
  }

  /** Called after Ratis has replaced the published directory. */
  void resume() {
    synchronized (publishing) {
      SnapshotDirectory opened = directory();
      // Update this first, and leave null on failure. Ratis continues from it regardless, and would
      // never stop if it were behind the log. Without a snapshot, Ratis stops by itself.
      newest = null;
      newest = opened.latest().map(Published::new).orElse(null);
      opened.syncPublished();
      opened.endInstallation(committedIndex.getAsLong());
      bytesSinceSnapshot = 0;
      paused = false;
    }
  }

  @Override
  public void close() {
    closed = true;
    worker.shutdown();
    try {
      // A snapshot that is still incomplete is deleted at the next start.
      worker.awaitTermination(10, TimeUnit.SECONDS);
    } catch (InterruptedException e) {

      Thread.currentThread().interrupt();
    }
  }

  /** Adapts a snapshot to Ratis's interface. */
  private final class Published implements SnapshotInfo {
    private final StoreSnapshot snapshot;
    private final TermIndex termIndex;
    private final List<FileInfo> files;

    Published(StoreSnapshot snapshot) {
      this.snapshot = snapshot;
      this.termIndex = TermIndex.valueOf(snapshot.term(), snapshot.index());
      // Without a digest, Ratis computes one while it sends the file.
      this.files =
          SnapshotDirectory.paths(snapshot).stream().map(path -> new FileInfo(path, null)).toList();
    }

    @Override
    public TermIndex getTermIndex() {
      return termIndex;
    }

    /** Also marks the snapshot as being sent, since a sender calls this for every chunk. */
    @Override
    public List<FileInfo> getFiles() {
      sentAt.put(snapshot.index(), System.nanoTime());
      return files;
    }

    @Override
    public String toString() {
      return "snapshot" + termIndex + " of " + files.size() + " files";
    }
  }
}
