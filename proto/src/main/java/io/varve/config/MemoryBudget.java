package io.varve.config;

/**
 * Divides a process's memory limit. A container is killed if it exceeds its limit, so everything
 * that grows with load is capped, and the caps leave headroom for what cannot be. All sizes are in
 * bytes.
 *
 * @param limit the process's memory limit
 * @param heap the maximum heap size
 * @param direct the maximum size of direct buffers, for the network and the Raft log
 * @param historyHeap the part of the heap that was added for the history cache
 * @param configured the sizes that are not derived from the others
 */
public record MemoryBudget(
    long limit, long heap, long direct, long historyHeap, CacheSizes configured) {

  private static final long MIB = 1L << 20;

  /** The history cache of a node that has no heap to spare. */
  public static final long MIN_HISTORY_CACHE = 8 * MIB;

  /** Classes, compiled code, threads, collector: 115 to 140 MiB were measured under load. */
  private static final long JVM = 144 * MIB;

  /** Enough for a node's default limits. Any more heap is for the history cache. */
  private static final long BASE_NODE_HEAP = 1_024 * MIB;

  /** The limit of a default heap. More would lengthen GC pauses. */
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

  /** A server's fixed buffers and caches take half of this, and a node's append ids the rest. */
  private static final long MIN_HEAP = 96 * MIB;

  private static final long MIN_STORE = 4 * MIB;

  /** The budget of an embedded node: full heap limits, and a small block cache. */
  public static MemoryBudget embedded() {
    CacheSizes store = CacheSizes.ofStore(64 * MIB, MAX_WRITE_BUFFERS);
    return new MemoryBudget(2_048 * MIB, BASE_NODE_HEAP, MAX_NODE_DIRECT, 0, store);
  }

  /** The default budget for a node whose JVM has yet to start. */
  public static MemoryBudget ofNode(long limit) {
    return ofNodeWithBaseHeap(limit).withHistoryHeap();
  }

  /** Like {@link #ofNode}, without additional heap for the history cache. */
  public static MemoryBudget ofNodeWithBaseHeap(long limit) {
    return withHeapUpTo(BASE_NODE_HEAP, limit);
  }

  /** The budget for nodes and a gateway that share a JVM which has yet to start. */
  public static MemoryBudget ofNodesAndGateway(int nodes, long limit) {
    return withHeapUpTo(Math.min(nodes, 2) * BASE_NODE_HEAP, limit);
  }

  private static MemoryBudget withHeapUpTo(long maxHeap, long limit) {
    long bounded = bounded(limit);
    long share = clamp(bounded / 8, MIN_DIRECT, MAX_NODE_DIRECT);
    long direct = Math.max(share, Math.min(bounded / 4, SUFFICIENT_NODE_DIRECT));
    long heap = Math.min(maxHeap, (bounded - (direct - share)) * 2 / 3);
    return new MemoryBudget(limit, aligned(heap), aligned(direct), 0, CacheSizes.NONE);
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
    return new MemoryBudget(limit, heap, direct, 0, CacheSizes.ofStore(0, 0));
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

  private static long clamp(long size, long min, long max) {
    return Math.max(min, Math.min(max, size));
  }

  /** Returns a copy in which {@code sizes} override this budget's. */
  public MemoryBudget with(CacheSizes sizes) {
    return new MemoryBudget(limit, heap, direct, historyHeap, sizes.over(configured));
  }

  /**
   * Enlarges a base heap for the history cache. By default that gets most of a large node's cache
   * memory, because a load from it costs a sixth of one from the block cache.
   */
  public MemoryBudget withHistoryHeap() {
    long wanted =
        configured.historyCache().isPresent()
            ? (historyCache() - baseHistoryCache()) * 3 / 2
            : Math.min(MAX_NODE_HEAP - heap, (spare() / 2 - BASE_BLOCK_CACHE) * 3 / 4);
    // A quarter always remains for the page cache and the collector's tables.
    long available = spare() * 3 / 4 - configured.blockCache().orElse(BASE_BLOCK_CACHE);
    long added = aligned(clamp(wanted, 0, available));
    return new MemoryBudget(limit, heap + added, direct, added, configured);
  }

  /**
   * The size of the history cache. The collector needs a third of the heap that is added for it.
   */
  public long historyCache() {
    return configured.historyCache().orElse(baseHistoryCache() + historyHeap * 2 / 3);
  }

  /** The base heap has little space beside a node's other limits. */
  private long baseHistoryCache() {
    return Math.max(MIN_HISTORY_CACHE, (heap - historyHeap - 256 * MIB) / 6);
  }

  /** The size of RocksDB's block cache; 0 without RocksDB. */
  public long blockCache() {
    // The other half is for the page cache.
    long half = spare() / 2;
    long size = Math.max(half - historyHeap, Math.min(half, BASE_BLOCK_CACHE));
    return configured.blockCache().orElse(clamp(size, MIN_STORE, MAX_BLOCK_CACHE));
  }

  /** The limit of RocksDB's memtables. Twice this is held during a flush. */
  public long writeBuffers() {
    return configured.writeBuffers().orElse(clamp(besideJvm() / 4, MIN_STORE, MAX_WRITE_BUFFERS));
  }

  /** The memory beside the base heap and the direct buffers. */
  private long besideJvm() {
    return bounded(limit) - (heap - historyHeap) - direct;
  }

  /** The memory that the history heap, the block cache and the page cache share. */
  private long spare() {
    return besideJvm() - 2 * writeBuffers();
  }

  /** The usage if all caps are reached at once. */
  public long peak() {
    return JVM + heap + direct + blockCache() + 2 * writeBuffers();
  }

  /**
   * Returns this budget if it is within its limit.
   *
   * @throws ConfigException if the configured sizes could get the process killed, or the heap is
   *     too small
   */
  public MemoryBudget requireWithinLimit() {
    if (heap < MIN_HEAP) {
      throw new ConfigException(
          "a server needs a heap of at least %d MiB, but has %d MiB. Raise -Xmx, or remove it"
              .formatted(MIN_HEAP / MIB, heap / MIB));
    }
    if (peak() <= limit) {
      return this;
    }
    boolean setsStore =
        configured.blockCache().orElse(0) > 0 || configured.writeBuffers().orElse(0) > 0;
    throw new ConfigException(
        ("the configured sizes need at least %d MiB of memory, but there are %d MiB (%s)."
                + " Raise the limit, or lower %s-Xmx or -XX:MaxDirectMemorySize")
            .formatted(
                Math.ceilDiv(setsStore ? minLimitOfNode() : peak(), MIB),
                limit / MIB,
                parts(),
                setsStore ? "tuning.blockCacheBytes, tuning.writeBufferBytes, " : ""));
  }

  /** More than the peak, because a larger limit also enlarges the derived sizes. */
  private long minLimitOfNode() {
    long step = 64 * MIB;
    long enough = Math.ceilDiv(peak(), step) * step;
    while (ofNodeWithBaseHeap(enough).with(configured).withHistoryHeap().peak() > enough) {
      enough += step;
    }
    return enough;
  }

  /** The part of one of {@code nodes} that share this budget with a gateway. */
  public MemoryBudget nodePart(int nodes) {
    CacheSizes store =
        CacheSizes.ofStore(
            Math.min(blockCache(), BASE_BLOCK_CACHE) / nodes, writeBuffers() / nodes);
    long part = Math.min(BASE_NODE_HEAP, (heap - gatewayPart().heap) / nodes);
    return new MemoryBudget(limit, part, direct, 0, store);
  }

  /** The part of a gateway that shares this budget with nodes. */
  public MemoryBudget gatewayPart() {
    return ofGateway(limit, heap / 4, direct);
  }

  /** Returns {@code heap / part}, clamped to the given range. */
  public long ofHeap(int part, long min, long max) {
    return clamp(heap / part, min, max);
  }

  @Override
  public String toString() {
    return "at most %d of %d MiB: %s".formatted(peak() / MIB, limit / MIB, parts());
  }

  private String parts() {
    String jvm =
        "heap %d, JVM overhead %d, direct buffers %d"
            .formatted(heap / MIB, JVM / MIB, direct / MIB);
    return blockCache() == 0
        ? jvm
        : jvm
            + ", block cache %d, write buffers 2 x %d"
                .formatted(blockCache() / MIB, writeBuffers() / MIB);
  }
}
