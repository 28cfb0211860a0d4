package io.varve.config;

/**
 * Divides a process's memory limit. A container is killed if it exceeds its limit, so everything
 * that grows with load is capped, and the caps leave headroom for what cannot be. All sizes are in
 * bytes.
 *
 * @param limit the process's memory limit
 * @param heap the maximum heap size
 * @param direct the maximum size of direct buffers, for the network and the Raft log
 * @param blockCache the size of RocksDB's block cache; 0 without RocksDB
 * @param writeBuffers the limit of RocksDB's memtables; twice this is held during a flush
 * @param historyHeap the part of the heap that was added for the history cache
 */
public record MemoryBudget(
    long limit, long heap, long direct, long blockCache, long writeBuffers, long historyHeap) {

  private static final long MIB = 1L << 20;

  /** Classes, compiled code, threads, collector: 115 to 140 MiB were measured under load. */
  private static final long JVM = 144 * MIB;

  /** Enough for a node's default limits. Any more heap is for the history cache. */
  private static final long BASE_NODE_HEAP = 1_024 * MIB;

  /** More would lengthen GC pauses. */
  private static final long MAX_NODE_HEAP = 8_192 * MIB;

  /** The block cache that a node keeps whole, for RocksDB's indexes and filters. */
  private static final long BASE_BLOCK_CACHE = 256 * MIB;

  /** Holds the Raft log's write buffer, the largest request, and entries on their way to peers. */
  private static final long SUFFICIENT_NODE_DIRECT = 72 * MIB;

  private static final long MAX_NODE_DIRECT = 512 * MIB;
  private static final long MAX_GATEWAY_HEAP = 512 * MIB;
  private static final long MAX_GATEWAY_DIRECT = 256 * MIB;
  private static final long MIN_DIRECT = 24 * MIB;

  /** More would make a node slower to start, as the Raft log is replayed from the last flush. */
  private static final long MAX_WRITE_BUFFERS = 64 * MIB;

  /** Beyond this, reads gain more from the page cache, which holds the data compressed. */
  private static final long MAX_BLOCK_CACHE = 16L << 30;

  private static final long MIN_STORE = 4 * MIB;

  /** The budget of an embedded node: full heap limits, and a small block cache. */
  public static MemoryBudget embedded() {
    return new MemoryBudget(
        2_048 * MIB, BASE_NODE_HEAP, MAX_NODE_DIRECT, 64 * MIB, MAX_WRITE_BUFFERS, 0);
  }

  /**
   * The budget for a node whose JVM has yet to start. Most of a large node's cache memory goes to
   * the heap, because a load from the history cache costs a sixth of one from the block cache.
   */
  public static MemoryBudget ofNode(long limit) {
    MemoryBudget base = ofNodeWithBaseHeap(limit);
    long moved = Math.max(0, base.blockCache - BASE_BLOCK_CACHE) * 3 / 4;
    long added = aligned(Math.min(MAX_NODE_HEAP - base.heap, moved));
    return ofNode(limit, base.heap + added, base.direct, added);
  }

  /** Like {@link #ofNode(long)}, without additional heap for the history cache. */
  public static MemoryBudget ofNodeWithBaseHeap(long limit) {
    long bounded = bounded(limit);
    long share = clamp(bounded / 8, MIN_DIRECT, MAX_NODE_DIRECT);
    long direct = Math.max(share, Math.min(bounded / 4, SUFFICIENT_NODE_DIRECT));
    long heap = Math.min(BASE_NODE_HEAP, (bounded - (direct - share)) * 2 / 3);
    return ofNode(limit, aligned(heap), aligned(direct));
  }

  /** The budget for a node whose JVM limits are fixed. RocksDB is sized from the remainder. */
  public static MemoryBudget ofNode(long limit, long heap, long direct) {
    return ofNode(limit, heap, direct, 0);
  }

  /** The same for a heap that includes {@code historyHeap}, which the block cache gives up. */
  public static MemoryBudget ofNode(long limit, long heap, long direct, long historyHeap) {
    // A JVM option may have overridden the heap that the launcher chose.
    long added = clamp(heap - BASE_NODE_HEAP, 0, historyHeap);
    long left = bounded(limit) - (heap - added) - direct;
    long writeBuffers = clamp(left / 4, MIN_STORE, MAX_WRITE_BUFFERS);
    // The other half is for the page cache.
    long blockCache = clamp((left - 2 * writeBuffers) / 2 - added, MIN_STORE, MAX_BLOCK_CACHE);
    return new MemoryBudget(limit, heap, direct, blockCache, writeBuffers, added);
  }

  /** The budget for a gateway whose JVM has yet to start. */
  public static MemoryBudget ofGateway(long limit) {
    long bounded = bounded(limit);
    return ofGateway(
        limit,
        aligned(Math.min(MAX_GATEWAY_HEAP, bounded * 3 / 4)),
        aligned(clamp(bounded / 4, MIN_DIRECT, MAX_GATEWAY_DIRECT)));
  }

  /** The budget for a gateway whose JVM limits are fixed. */
  public static MemoryBudget ofGateway(long limit, long heap, long direct) {
    return new MemoryBudget(limit, heap, direct, 0, 0, 0);
  }

  /** The memory left for the heap, direct buffers and RocksDB. */
  private static long bounded(long limit) {
    // Allow for malloc fragmentation and kernel memory.
    long unbounded = Math.min(512 * MIB, limit / 10);
    return Math.max(0, limit - JVM - unbounded);
  }

  /** Rounds down to a multiple of 4 MiB, since the JVM would round up. */
  private static long aligned(long size) {
    return size / (4 * MIB) * (4 * MIB);
  }

  private static long clamp(long size, long min, long most) {
    return Math.max(min, Math.min(most, size));
  }

  /** Returns a copy with explicitly configured RocksDB sizes. */
  public MemoryBudget withStore(long chosenBlockCache, long chosenWriteBuffers) {
    return new MemoryBudget(limit, heap, direct, chosenBlockCache, chosenWriteBuffers, historyHeap);
  }

  /** The peak usage if all caps are reached at once. */
  public long most() {
    return JVM + heap + direct + blockCache + 2 * writeBuffers;
  }

  /**
   * A node's default cache of histories. The base heap has little space beside its other limits; of
   * the rest, the collector needs a third.
   */
  public long historyCache() {
    return Math.max(8 * MIB, (heap - historyHeap - 256 * MIB) / 6) + historyHeap * 2 / 3;
  }

  /** Returns {@code heap / part}, clamped to the given range. */
  public long ofHeap(int part, long min, long most) {
    return clamp(heap / part, min, most);
  }

  @Override
  public String toString() {
    String jvm =
        "at most %d of %d MiB: heap %d, JVM overhead %d, direct buffers %d"
            .formatted(most() / MIB, limit / MIB, heap / MIB, JVM / MIB, direct / MIB);
    return blockCache == 0
        ? jvm
        : jvm
            + ", block cache %d, write buffers 2 x %d"
                .formatted(blockCache / MIB, writeBuffers / MIB);
  }
}
