package io.varve.client.projections;

import io.varve.client.VarveClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This runner's workers, one per owned partition. Thread-safe.
 *
 * @param <T> the store's transaction type
 */
final class PartitionWorkers<T> implements Leases.Holder {

  private static final Logger LOG = LoggerFactory.getLogger(PartitionWorkers.class);

  private final VarveClient client;
  private final Projection<T> projection;
  private final LocalProgress progress;
  private final Counters counters;
  private final Consumer<Optional<Throwable>> ended;

  // Guarded by this.
  private final Map<Integer, PartitionWorker<T>> workers = new LinkedHashMap<>();
  private final List<PartitionWorker<T>> ending = new ArrayList<>();
  private final List<Integer> fenced = new ArrayList<>();

  /**
   * Creates an empty set of workers.
   *
   * @param ended called on a worker's thread when it ends, with its failure, if any
   */
  PartitionWorkers(
      VarveClient client,
      Projection<T> projection,
      LocalProgress progress,
      Counters counters,
      Consumer<Optional<Throwable>> ended) {
    this.client = client;
    this.projection = projection;
    this.progress = progress;
    this.counters = counters;
    this.ended = ended;
  }

  /**
   * Starts a partition's worker.
   *
   * @param token the fencing token from the lease; 0 = take the store's next
   */
  void start(int partition, long token) {
    PartitionWorker<T> worker =
        new PartitionWorker<>(
            client, projection, partition, token, progress, counters, this::ended);
    synchronized (this) {
      PartitionWorker<T> before = workers.put(partition, worker);
      if (before != null) {
        // The previous worker is fenced but stuck in a handler; it exits when that returns.
        ending.add(before);
        before.stop();
      }
    }
    worker.start();
  }

  @Override
  public void acquired(int partition, long token) {
    start(partition, token);
  }

  @Override
  public synchronized void end(int partition) {
    PartitionWorker<T> worker = workers.get(partition);
    if (worker != null) {
      worker.stop();
    }
  }

  @Override
  public synchronized boolean runs(int partition) {
    return workers.containsKey(partition);
  }

  /** Signals all workers that an action was requested for a parked source. */
  synchronized void wake() {
    workers.values().forEach(PartitionWorker::wake);
  }

  /** Interrupts handlers that take too long; see {@link HandlerCalls#watch}. */
  synchronized void watch() {
    workers.values().forEach(PartitionWorker::watch);
  }

  /** Whether the caller is a worker thread, that is, a handler. */
  synchronized boolean isCurrentThread() {
    return Stream.concat(workers.values().stream(), ending.stream())
        .anyMatch(PartitionWorker::isCurrentThread);
  }

  /** Returns the partitions that were fenced since the last call. */
  synchronized List<Integer> takeFenced() {
    List<Integer> taken = List.copyOf(fenced);
    fenced.clear();
    return taken;
  }

  /** On the worker's thread. */
  private void ended(PartitionWorker<?> worker, Optional<Throwable> why) {
    synchronized (this) {
      ending.remove(worker);
      boolean current = workers.remove(worker.number(), worker);
      if (current && why.isPresent() && why.get() instanceof FencedException) {
        fenced.add(worker.number());
      }
    }
    ended.accept(why);
  }

  /**
   * Stops all workers and waits for them.
   *
   * @param timeout the total time to wait before interrupting the remaining handlers
   * @param afterInterrupt how long to wait for each interrupted handler
   */
  void stopAll(Duration timeout, Duration afterInterrupt) {
    List<PartitionWorker<T>> last;
    synchronized (this) {
      last = new ArrayList<>(workers.values());
      last.addAll(ending);
    }
    last.forEach(PartitionWorker::stop);
    long until = System.nanoTime() + timeout.toNanos();
    for (PartitionWorker<T> worker : last) {
      if (!worker.hasEnded(Duration.ofNanos(until - System.nanoTime()))) {
        LOG.warn("a handler of {} did not return in time; interrupting it", projection);
        worker.interrupt();
        boolean unused = worker.hasEnded(afterInterrupt);
      }
    }
  }
}
