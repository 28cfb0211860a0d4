package io.varve.client.projections;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/** The positions of this runner's partitions, and the highest awaited position. Thread-safe. */
final class LocalProgress {

  /**
   * The state of one partition.
   *
   * @param position all events up to this position are applied or parked
   * @param parked the parked sources
   * @param blocked whether a parking limit blocks the partition
   */
  record Local(long position, List<ParkedSource> parked, boolean blocked) {}

  private final Map<Integer, Local> locals = new HashMap<>();
  private final Map<Integer, Object> owners = new HashMap<>();
  private final AtomicLong awaited = new AtomicLong();
  private final AtomicLong head = new AtomicLong();
  private final Runnable moved;

  /**
   * Creates an empty tracker.
   *
   * @param moved called on any thread when a partition is updated while a position is awaited
   */
  LocalProgress(Runnable moved) {
    this.moved = moved;
  }

  /** Registers a partition's owner and initial state. */
  synchronized void begin(int partition, Object owner, Local local) {
    owners.put(partition, owner);
    locals.put(partition, local);
  }

  /** Updates a partition's state, unless another worker has taken it over. */
  void at(int partition, Object owner, Local local) {
    synchronized (this) {
      if (owners.get(partition) != owner) {
        return;
      }
      locals.put(partition, local);
    }
    if (awaited.get() > 0) {
      moved.run();
    }
  }

  /** Removes a partition, unless another worker has taken it over. */
  synchronized void end(int partition, Object owner) {
    if (owners.get(partition) == owner) {
      owners.remove(partition);
      locals.remove(partition);
    }
  }

  synchronized Map<Integer, Local> locals() {
    return new HashMap<>(locals);
  }

  synchronized Collection<Integer> partitions() {
    return List.copyOf(locals.keySet());
  }

  /** The highest awaited position, or 0 if there is none. */
  long awaited() {
    return awaited.get();
  }

  void awaited(long position) {
    awaited.set(position);
  }

  long head() {
    return head.get();
  }

  void head(long position) {
    head.accumulateAndGet(position, Math::max);
  }
}
