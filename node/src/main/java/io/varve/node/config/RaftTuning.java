package io.varve.node.config;

import io.varve.statemachine.StoreOptions;
import java.time.Duration;

/**
 * Raft timeouts, sizes and limits. They should be the same on every node.
 *
 * @param electionTimeoutMin the minimum election timeout, and twice the heartbeat interval. A
 *     longer pause of the leader can cause an election
 * @param electionTimeoutMax the maximum election timeout; a leader without a majority for this long
 *     steps down
 * @param logSegmentBytes the size of a Raft log segment
 * @param logPreallocatedBytes the step by which a segment is preallocated. Zeros are written to the
 *     disk for it, unless entries fill it before the next sync
 * @param logCacheBytes the size of the cache of closed segments
 * @param entryBytes the maximum size of an entry, and of a batch sent to a follower; an append of 4
 *     MiB must fit
 * @param pendingEntries the maximum number of uncommitted entries on the leader
 * @param pendingBytes their maximum total size
 * @param snapshotLogBytes the bytes of Raft log between snapshots
 * @param snapshotsKept how many complete snapshots stay on disk
 * @param snapshotChunkBytes the chunk size of a snapshot transfer; up to four are in flight
 * @param retryCacheExpiry how long Ratis remembers answered requests; Varve never relies on it
 * @param readTimeout how long a read waits for its read index to be confirmed and applied
 * @param diskReserveBytes the disk space that appends leave free, in addition to what compaction
 *     needs; 0 = 5% of the file system, between 64 MiB and 1 GiB
 * @param refillBytesPerSecond the rate limit of a snapshot transfer; 0 = unlimited
 * @param store the store's caches and buffers
 */
public record RaftTuning(
    Duration electionTimeoutMin,
    Duration electionTimeoutMax,
    long logSegmentBytes,
    long logPreallocatedBytes,
    long logCacheBytes,
    int entryBytes,
    int pendingEntries,
    long pendingBytes,
    long snapshotLogBytes,
    int snapshotsKept,
    int snapshotChunkBytes,
    Duration retryCacheExpiry,
    Duration readTimeout,
    long diskReserveBytes,
    long refillBytesPerSecond,
    StoreOptions store) {

  private static final int MIB = 1 << 20;

  public RaftTuning {
    requirePositive("electionTimeoutMin", electionTimeoutMin.toMillis());
    if (electionTimeoutMax.compareTo(electionTimeoutMin) < 0) {
      throw new IllegalArgumentException("electionTimeoutMax is less than electionTimeoutMin");
    }
    requirePositive("logSegmentBytes", logSegmentBytes);
    requirePositive("logPreallocatedBytes", logPreallocatedBytes);
    requirePositive("logCacheBytes", logCacheBytes);
    requirePositive("entryBytes", entryBytes);
    requirePositive("pendingEntries", pendingEntries);
    requirePositive("pendingBytes", pendingBytes);
    requirePositive("snapshotLogBytes", snapshotLogBytes);
    requirePositive("snapshotsKept", snapshotsKept);
    requirePositive("snapshotChunkBytes", snapshotChunkBytes);
    requirePositive("retryCacheExpiry", retryCacheExpiry.toMillis());
    requirePositive("readTimeout", readTimeout.toMillis());
  }

  /**
   * Elections after 1 to 1.6 s without a leader, log files of 64 MiB, entries of up to 8 MiB, a
   * snapshot every 256 MiB of log of which two are kept.
   */
  public static RaftTuning defaults() {
    return new RaftTuning(
        Duration.ofMillis(1_000),
        Duration.ofMillis(1_600),
        64L * MIB,
        64 << 10,
        64L * MIB,
        8 * MIB,
        64,
        64L * MIB,
        256L * MIB,
        2,
        4 * MIB,
        Duration.ofSeconds(5),
        Duration.ofSeconds(5),
        0,
        0,
        StoreOptions.defaults());
  }

  public RaftTuning withElectionTimeout(Duration min, Duration max) {
    Copy copy = new Copy();
    copy.electionTimeoutMin = min;
    copy.electionTimeoutMax = max;
    return copy.build();
  }

  public RaftTuning withRefillBytesPerSecond(long bytes) {
    Copy copy = new Copy();
    copy.refillBytesPerSecond = bytes;
    return copy.build();
  }

  public RaftTuning withLogSegments(long segmentBytes, long preallocatedBytes) {
    Copy copy = new Copy();
    copy.logSegmentBytes = segmentBytes;
    copy.logPreallocatedBytes = preallocatedBytes;
    return copy.build();
  }

  public RaftTuning withLogMemory(long cacheBytes, long newPendingBytes) {
    Copy copy = new Copy();
    copy.logCacheBytes = cacheBytes;
    copy.pendingBytes = newPendingBytes;
    return copy.build();
  }

  public RaftTuning withSnapshotLogBytes(long bytes) {
    Copy copy = new Copy();
    copy.snapshotLogBytes = bytes;
    return copy.build();
  }

  public RaftTuning withReadTimeout(Duration timeout) {
    Copy copy = new Copy();
    copy.readTimeout = timeout;
    return copy.build();
  }

  public RaftTuning withRetryCacheExpiry(Duration expiry) {
    Copy copy = new Copy();
    copy.retryCacheExpiry = expiry;
    return copy.build();
  }

  public RaftTuning withDiskReserveBytes(long bytes) {
    Copy copy = new Copy();
    copy.diskReserveBytes = bytes;
    return copy.build();
  }

  public RaftTuning withStore(StoreOptions options) {
    Copy copy = new Copy();
    copy.store = options;
    return copy.build();
  }

  private static void requirePositive(String name, long value) {
    if (value <= 0) {
      throw new IllegalArgumentException(name + " must be positive, not " + value);
    }
  }

  /** A mutable copy of the settings that have a {@code with} method. */
  private final class Copy {
    Duration electionTimeoutMin = electionTimeoutMin();
    Duration electionTimeoutMax = electionTimeoutMax();
    long logSegmentBytes = logSegmentBytes();
    long logPreallocatedBytes = logPreallocatedBytes();
    long logCacheBytes = logCacheBytes();
    long pendingBytes = pendingBytes();
    long snapshotLogBytes = snapshotLogBytes();
    Duration retryCacheExpiry = retryCacheExpiry();
    Duration readTimeout = readTimeout();
    long diskReserveBytes = diskReserveBytes();
    long refillBytesPerSecond = refillBytesPerSecond();
    StoreOptions store = store();

    RaftTuning build() {
      return new RaftTuning(
          electionTimeoutMin,
          electionTimeoutMax,
          logSegmentBytes,
          logPreallocatedBytes,
          logCacheBytes,
          entryBytes,
          pendingEntries,
          pendingBytes,
          snapshotLogBytes,
          snapshotsKept,
          snapshotChunkBytes,
          retryCacheExpiry,
          readTimeout,
          diskReserveBytes,
          refillBytesPerSecond,
          store);
    }
  }
}
