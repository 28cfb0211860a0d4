package io.varve.gateway.sse;

import java.util.concurrent.atomic.AtomicLong;

/** The memory budget for all streams' send queues, and each stream's share. Thread-safe. */
final class StreamMemory {
  private static final int PAGE_BYTES = 64 << 10;

  private final long limit;
  private final int maxShare;
  private final AtomicLong bytes = new AtomicLong();
  private volatile int share;

  /**
   * Creates an empty memory budget.
   *
   * @param limit the soft limit for all streams, in bytes
   * @param maxShare the maximum share of one stream, in bytes
   */
  StreamMemory(long limit, int maxShare) {
    this.limit = limit;
    this.maxShare = maxShare;
    this.share = maxShare;
  }

  /** Recomputes the share, keeping it large enough for every stream to make progress. */
  void divideAmong(int streams) {
    long each = Math.min(limit / Math.max(1, streams), maxShare);
    share = (int) Math.max(StreamOptions.MIN_SHARE_BYTES, each);
  }

  /** Returns the current per-stream limit in bytes. */
  int share() {
    return share;
  }

  /**
   * Returns the size of a page of backlog. It may exceed the share while most of the budget is
   * free, or each device of a large fleet would need several reads for a few dozen events.
   */
  int pageBytes() {
    return bytes() < limit / 8 ? Math.max(share, Math.min(maxShare, PAGE_BYTES)) : share;
  }

  /** Charges bytes to the budget, or releases them if negative. */
  void add(long more) {
    bytes.addAndGet(more);
  }

  long bytes() {
    return bytes.get();
  }

  /** Returns the bytes over the limit; zero or negative when within it. */
  long excess() {
    return bytes.get() - limit;
  }
}
