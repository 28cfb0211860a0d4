package io.varve.client.internal.projections.partitions;

import io.varve.client.internal.projections.leases.Leases;
import io.varve.client.projections.FencedException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * This runner's workers, one per owned partition. Thread-safe.
 *
 * @param <T> the store's transaction type
 */
public final class PartitionWorkers<T> implements Leases.Holder {
  private final WorkerContext<T> context;
  private final Consumer<Optional<Throwable>> ended;

  // Guarded by this.
  private final Map<Integer, PartitionWorker<T>> workers = new HashMap<>();
  private final List<Integer> fenced = new ArrayList<>();

  /**
   * Creates an empty set of workers.
   *
   * @param ended called on a worker's thread when it ends, with its failure, if any
   */
  public PartitionWorkers(WorkerContext<T> context, Consumer<Optional<Throwable>> ended) {
    this.context = context;
    this.ended = ended;
  }

  /** Starts a partition's worker; the token 0 stands for the store's next one. */
  @Override
  public synchronized void acquired(int partition, long token) {
    // A previous worker is fenced but stuck in a handler; it exits when that returns.
    end(partition);
    PartitionWorker<T> worker = new PartitionWorker<>(context, partition, token);
    workers.put(partition, worker);
    context
        .supervisor()
        .start(
            "varve-projection-" + context.projection() + "/" + partition,
            () -> ended(partition, worker, worker.run()));
  }

  @Override
  public synchronized void end(int partition) {
    Optional.ofNullable(workers.get(partition)).ifPresent(PartitionWorker::stop);
  }

  @Override
  public synchronized boolean runs(int partition) {
    return workers.containsKey(partition);
  }

  /** Signals all workers that an action was requested for a parked source. */
  public synchronized void wake() {
    workers.values().forEach(PartitionWorker::wake);
  }

  /** Interrupts handlers that take too long; see {@link HandlerCalls#watch}. */
  public synchronized void watch() {
    workers.values().forEach(PartitionWorker::watch);
  }

  /** Returns the partitions that were fenced since the last call. */
  public synchronized List<Integer> takeFenced() {
    List<Integer> taken = List.copyOf(fenced);
    fenced.clear();
    return taken;
  }

  private void ended(int partition, PartitionWorker<T> worker, Optional<Throwable> why) {
    synchronized (this) {
      if (workers.remove(partition, worker) && why.orElse(null) instanceof FencedException) {
        fenced.add(partition);
      }
    }
    ended.accept(why);
  }

  /** Stops all workers and waits for them. */
  public void stopAll() {
    synchronized (this) {
      workers.values().forEach(PartitionWorker::stop);
    }
    context.supervisor().join();
  }
}
