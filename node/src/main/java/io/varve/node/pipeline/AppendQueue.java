package io.varve.node.pipeline;

import com.google.common.collect.Iterators;
import io.varve.sources.LogNames;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** A FIFO queue of appends, bounded by count and bytes. Many producers, one consumer. */
final class AppendQueue {

  private final int maxAppends;
  private final long maxBytes;
  private final ConcurrentLinkedQueue<PendingAppend> waiting = new ConcurrentLinkedQueue<>();
  private final AtomicInteger appends = new AtomicInteger();
  private final AtomicLong bytes = new AtomicLong();

  /** Precedes {@link #waiting}. Confined to the consumer. */
  private final Queue<PendingAppend> ahead = new ArrayDeque<>();

  /** The total {@link #weight} queued for each non-default log. */
  private final Map<String, Long> shares = new ConcurrentHashMap<>();

  AppendQueue(int maxAppends, long maxBytes) {
    this.maxAppends = maxAppends;
    this.maxBytes = maxBytes;
  }

  /** Adds an append; false when a bound is reached. */
  boolean offer(PendingAppend append) {
    int size = append.bytes();
    if (appends.incrementAndGet() > maxAppends) {
      appends.decrementAndGet();
      return false;
    }
    // An empty queue accepts any size, so that a low limit cannot block a large append for ever.
    long total = bytes.addAndGet(size);
    if (total > maxBytes && total != size) {
      bytes.addAndGet(-size);
      appends.decrementAndGet();
      return false;
    }
    count(append, weight(append));
    waiting.add(append);
    return true;
  }

  boolean isEmpty() {
    return front().isEmpty();
  }

  int size() {
    return appends.get();
  }

  long bytes() {
    return bytes.get();
  }

  @Nullable PendingAppend peek() {
    return front().peek();
  }

  /** Removes the append that {@link #peek()} just returned. */
  void remove(PendingAppend append) {
    front().poll();
    release(append);
  }

  /** Takes every append out, oldest first. */
  void drain(Consumer<PendingAppend> to) {
    PendingAppend append;
    while ((append = front().poll()) != null) {
      release(append);
      to.accept(append);
    }
  }

  /** Removes the matching appends, oldest first. */
  void removeIf(Predicate<PendingAppend> picked) {
    for (Iterator<PendingAppend> i = Iterators.concat(ahead.iterator(), waiting.iterator());
        i.hasNext(); ) {
      PendingAppend append = i.next();
      if (picked.test(append)) {
        i.remove();
        release(append);
      }
    }
  }

  /** Removes the head of the queue, but keeps its capacity reserved. */
  void setAside() {
    front().poll();
  }

  /** Requeues an append that was set aside, at the tail. */
  void putBack(PendingAppend append) {
    waiting.add(append);
  }

  /** Requeues an append that was set aside, behind only those requeued in the same way. */
  void putAhead(PendingAppend append) {
    ahead.add(append);
  }

  private Queue<PendingAppend> front() {
    return ahead.isEmpty() ? waiting : ahead;
  }

  /** Frees the capacity of an append that was removed or set aside. */
  void release(PendingAppend append) {
    appends.decrementAndGet();
    bytes.addAndGet(-append.bytes());
    count(append, -weight(append));
  }

  /**
   * Whether the append's log already uses as much capacity as remains free; never true of the
   * default log. Any number of flooded logs thus leave capacity for a quiet one.
   */
  boolean exceedsFairShare(PendingAppend append) {
    Long held = shares.get(append.log());
    return held != null
        && held >= Math.min(maxBytes - bytes.get(), (maxAppends - appends.get()) * placeBytes());
  }

  /** The append's size, but at least one slot's share of the byte limit. */
  private long weight(PendingAppend append) {
    return Math.max(append.bytes(), placeBytes());
  }

  private long placeBytes() {
    return Math.max(1, maxBytes / maxAppends);
  }

  private void count(PendingAppend append, long weight) {
    if (!LogNames.isDefault(append.log())) {
      shares.merge(append.log(), weight, (held, more) -> held + more == 0 ? null : held + more);
    }
  }
}
