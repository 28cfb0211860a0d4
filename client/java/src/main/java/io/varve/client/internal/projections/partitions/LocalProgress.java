package io.varve.client.internal.projections.partitions;

import io.varve.client.internal.projections.failures.Blockage;
import io.varve.client.internal.projections.time.Clock;
import io.varve.client.projections.ParkedAction;
import io.varve.client.projections.ParkedSource;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;

/** The positions of this runner's partitions, and the highest awaited position. Thread-safe. */
public final class LocalProgress {

  /**
   * The state of one partition.
   *
   * @param position all events up to this position are applied or parked
   * @param parked the parked sources
   * @param blockage the event that holds up the partition
   * @param verifiedNanos when the store last confirmed this state
   */
  public record Local(
      long position, List<ParkedSource> parked, Optional<Blockage> blockage, long verifiedNanos) {
    /** Whether {@code await} may rely on this state; the database can lose transactions. */
    public boolean isFresh(Clock clock) {
      return clock.nanoTime() - verifiedNanos < 2 * OwnedPartition.VERIFY_INTERVAL.toNanos();
    }

    public boolean hasRequests() {
      return parked.stream().anyMatch(source -> source.action() != ParkedAction.NONE);
    }
  }

  private final Map<Integer, Local> locals = new HashMap<>();
  private final Map<Integer, Object> owners = new HashMap<>();
  private final AtomicLong awaited = new AtomicLong();
  private final AtomicLong head = new AtomicLong();
  private final Runnable moved;

  /**
   * Creates an empty tracker.
   *
   * @param moved called on a partition's thread when its state is updated
   */
  public LocalProgress(Runnable moved) {
    this.moved = moved;
  }

  /** Registers a partition's owner. */
  synchronized void begin(int partition, Object owner) {
    owners.put(partition, owner);
  }

  /** Updates a partition's state, unless another worker has taken it over. */
  @SuppressWarnings("ReferenceEquality")
  void at(int partition, Object owner, Local local) {
    synchronized (this) {
      if (owners.get(partition) != owner) {
        return;
      }
      locals.put(partition, local);
    }
    moved.run();
  }

  /** Removes a partition, unless another worker has taken it over. */
  @SuppressWarnings("ReferenceEquality")
  synchronized void end(int partition, Object owner) {
    if (owners.get(partition) == owner) {
      owners.remove(partition);
      locals.remove(partition);
    }
  }

  public synchronized Map<Integer, Local> locals() {
    return new HashMap<>(locals);
  }

  /** The cause of the blockage at the lowest position. */
  public synchronized Optional<Throwable> blockedBy() {
    return locals.values().stream()
        .flatMap(local -> local.blockage().stream())
        .min(Comparator.comparingLong(Blockage::position))
        .map(Blockage::cause);
  }

  /** The highest awaited position, or 0 if there is none. */
  public long awaited() {
    return awaited.get();
  }

  public void awaited(long position) {
    awaited.set(position);
  }

  public long head() {
    return head.get();
  }

  public void head(long position) {
    head.accumulateAndGet(position, Math::max);
  }
}
