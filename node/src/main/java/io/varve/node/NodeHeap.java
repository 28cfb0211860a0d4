package io.varve.node;

import io.varve.config.HeapClaims;
import io.varve.config.MemoryBudget;
import io.varve.node.config.FoundingSettings;
import io.varve.node.config.RaftTuning;
import io.varve.node.pipeline.PipelineOptions;
import io.varve.node.routing.RoutingOptions;
import io.varve.statemachine.validation.AppendLimits;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Divides a node's heap among its settings. All sizes are in bytes. */
public final class NodeHeap {

  private static final Logger LOG = LoggerFactory.getLogger(NodeHeap.class);

  private static final long MIB = 1L << 20;

  /** An idle node takes 17 MiB. The rest is for buffers and caches of fixed sizes. */
  private static final long FIXED = 48 * MIB;

  /** The index takes 32 bytes for each id, and half as much again while it doubles. */
  private static final long BYTES_PER_APPEND_ID = 48;

  /** Ratis holds the open segment on the heap, and a closed one that it is still sending. */
  private static final int SEGMENTS_ON_HEAP = 2;

  private static final String MANUAL = "docs/configuration.md#what-fits-into-the-heap";

  private NodeHeap() {}

  static long defaultQueuedBytes(MemoryBudget memory) {
    return memory.ofHeap(16, largestAppend(), PipelineOptions.defaults().maxQueuedBytes());
  }

  static long defaultHeldBytes(MemoryBudget memory) {
    return memory.ofHeap(4, largestAppend(), RoutingOptions.defaults().maxHeldBytes());
  }

  static long defaultSegmentBytes(MemoryBudget memory) {
    RaftTuning defaults = RaftTuning.defaults();
    return memory.ofHeap(16, defaults.entryBytes(), defaults.logSegmentBytes());
  }

  private static long largestAppend() {
    return AppendLimits.defaults().appendBytes();
  }

  /** Returns the configuration with the sizes reduced that would exhaust the heap, and warns. */
  public static NodeConfig fit(NodeConfig config, MemoryBudget memory) {
    NodeConfig.Builder fitted = config.toBuilder();
    RaftTuning raft = config.raft();
    RoutingOptions routing = config.routing();
    long window = config.founding().dedupWindow();
    long ids = appendIdBytes(window);
    HeapClaims claims =
        new HeapClaims(
                memory.heap(), FIXED + ids + raft.store().nameCacheBytes() + raft.pendingBytes())
            // First, because the launcher has enlarged the heap for it.
            .claim(
                "tuning.historyCacheBytes",
                config.reads().historyCacheBytes(),
                MemoryBudget.MIN_HISTORY_CACHE,
                1,
                size -> fitted.reads(config.reads().toBuilder().historyCacheBytes(size).build()))
            .claim(
                "overload.heldBytes",
                routing.maxHeldBytes(),
                defaultHeldBytes(memory),
                1,
                size ->
                    fitted.routing(
                        new RoutingOptions(routing.maxHeldAppends(), size, routing.tick())))
            .claim(
                "overload.queuedBytes",
                config.pipeline().maxQueuedBytes(),
                defaultQueuedBytes(memory),
                1,
                size -> fitted.pipelineBuilder().maxQueuedBytes(size))
            .claim(
                "tuning.logSegmentBytes",
                raft.logSegmentBytes(),
                defaultSegmentBytes(memory),
                SEGMENTS_ON_HEAP,
                size -> fitted.raftBuilder().logSegmentBytes(size));
    // The window cannot be reduced, since every node must decide appends identically.
    if (claims.spare() < 0 && ids > appendIdBytes(FoundingSettings.defaults().dedupWindow())) {
      LOG.warn(
          "founding.dedupWindow is {}, and that many append ids take up to {} MiB. The node may"
              + " exhaust its heap of {} MiB, so enlarge the heap: {}",
          window,
          ids / MIB,
          memory.heap() / MIB,
          MANUAL);
    }
    claims.fit(MANUAL);
    return fitted.build();
  }

  /** The index holds a window and a Raft entry's ids, and its capacity is a power of two. */
  private static long appendIdBytes(long window) {
    long ids = window + PipelineOptions.defaults().maxEntryAppends();
    return 2 * Long.highestOneBit(ids - 1) * BYTES_PER_APPEND_ID;
  }
}
