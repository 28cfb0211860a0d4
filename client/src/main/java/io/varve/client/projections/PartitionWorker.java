package io.varve.client.projections;

import io.varve.client.RetryPolicy;
import io.varve.client.VarveClient;
import io.varve.client.VarveException;
import io.varve.client.retry.Backoff;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The thread of one owned partition: claims it, follows the log from its checkpoint and applies the
 * events. Other threads may call {@link #stop}, {@link #wake}, {@link #watch} and {@link
 * #interrupt}.
 *
 * <p>After a failure outside the handler, the worker discards its in-memory state, claims the
 * partition again with the same token and resumes from the stored checkpoint. That is correct
 * whether or not the last commit succeeded.
 *
 * @param <T> the store's transaction type
 */
final class PartitionWorker<T> implements Runnable {

  private static final Logger LOG = LoggerFactory.getLogger(PartitionWorker.class);

  /** Backoff while the log or the store is unavailable. */
  private static final RetryPolicy RESTARTS =
      new RetryPolicy(Duration.ofMillis(50), Duration.ofSeconds(2), 2.0, Integer.MAX_VALUE);

  /** Notified on the worker's thread just before it exits. */
  @FunctionalInterface
  interface Listener {
    /**
     * Called when the worker has ended.
     *
     * @param why empty after a requested stop, {@link FencedException} if another runner owns the
     *     partition, otherwise a failure that is fatal to the projection
     */
    void ended(PartitionWorker<?> worker, Optional<Throwable> why);
  }

  private final VarveClient client;
  private final Projection<T> projection;
  private final LocalProgress progress;
  private final Counters counters;
  private final Listener listener;
  private final StopSignal stop = new StopSignal();
  private final OwnedPartition<T> partition;
  private final ParkedActions<T> parkedActions;
  private final HandlerCalls<T> handler;
  private final BatchApplier<T> applier;
  private final Thread thread;

  // The worker's thread only.
  /** Restarts since the worker last made progress or was idle. */
  private int restarts;

  /** How many of those restarts were not caused by an unavailable log or store. */
  private int fruitless;

  private long commitsAtRestart;
  private boolean claimed;

  /**
   * Creates a worker without starting it.
   *
   * @param token the lease's fencing token, or 0 to use the store's next one
   */
  PartitionWorker(
      VarveClient client,
      Projection<T> projection,
      int number,
      long token,
      LocalProgress progress,
      Counters counters,
      Listener listener) {
    this.client = client;
    this.projection = projection;
    this.progress = progress;
    this.counters = counters;
    this.listener = listener;
    this.partition =
        new OwnedPartition<>(
            new ProjectionPartition(projection.name(), projection.generation(), number),
            token,
            projection.store(),
            progress);
    this.handler = new HandlerCalls<>(projection, partition, stop, client.tracing());
    this.parkedActions =
        new ParkedActions<>(client, projection, partition, handler, counters, stop);
    this.applier =
        new BatchApplier<>(projection, partition, parkedActions, handler, counters, stop);
    this.thread = new Thread(this, "varve-projection-" + partition);
    this.thread.setDaemon(true);
  }

  int number() {
    return partition.number();
  }

  void start() {
    thread.start();
  }

  /** Asks the worker to stop after the current commit. Does not block. */
  void stop() {
    stop.give();
  }

  /** Interrupts a stuck handler. */
  void interrupt() {
    thread.interrupt();
  }

  /** See {@link HandlerCalls#watch}. */
  void watch() {
    handler.watch();
  }

  boolean isCurrentThread() {
    return Thread.currentThread() == thread;
  }

  /** Signals that an action was requested for a parked source. */
  void wake() {
    parkedActions.wake();
  }

  /** Waits up to {@code within} for the thread to exit, and returns whether it has. */
  boolean hasEnded(Duration within) {
    try {
      thread.join(Math.max(1, within.toMillis()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return !thread.isAlive();
  }

  @Override
  public void run() {
    Optional<Throwable> why = Optional.empty();
    try {
      while (!stop.isGiven()) {
        try {
          session();
        } catch (FencedException e) {
          throw e;
        } catch (CheckpointStoreException | VarveException e) {
          failed(e);
        }
      }
    } catch (FencedException e) {
      counters.fenced.increment();
      LOG.info("{} was fenced: {}", partition, e.getMessage());
      why = Optional.of(e);
    } catch (Throwable e) {
      if (!stop.isGiven()) {
        why = Optional.of(e);
      }
    } finally {
      partition.end();
      listener.ended(this, why);
    }
  }

  /** Backs off before a restart from the checkpoint, or throws if the failure is permanent. */
  private void failed(RuntimeException e) {
    if (FailureAction.ofLogOrStore(e) == FailureAction.STOP) {
      throw e;
    }
    if (stop.isGiven()) {
      return;
    }
    counters.storeFailures.increment();
    if (partition.commits() > commitsAtRestart) {
      commitsAtRestart = partition.commits();
      wentWell();
    }
    boolean away = e instanceof VarveException || (!claimed && Causes.isPassing(e));
    if (!away && ++fruitless >= projection.storeAttempts()) {
      throw new ProjectionException(
          partition
              + " has started again from its checkpoint "
              + fruitless
              + " times without getting further (storeAttempts): "
              + e.getMessage(),
          e);
    }
    long millis = Backoff.spacedMillis(RESTARTS, restarts++);
    LOG.warn("{} restarts from its checkpoint in {} ms: {}", partition, millis, e.toString());
    LOG.debug("cause of the restart of {}", partition, e);
    stop.pause(millis);
  }

  private void wentWell() {
    restarts = 0;
    fruitless = 0;
  }

  /** Claims the partition and consumes one subscription until stopped. */
  private void session() throws Exception {
    claimed = false;
    partition.claim();
    claimed = true;
    parkedActions.wake();
    try (PartitionFeed feed =
        new PartitionFeed(client, projection, number(), partition.position(), progress, stop)) {
      while (!stop.isGiven()) {
        parkedActions.perform();
        Optional<PartitionFeed.Batch> batch = feed.next(partition.position());
        if (batch.isPresent()) {
          applier.apply(batch.get());
        } else {
          idle(feed);
        }
      }
    }
    partition.storePosition();
  }

  /** Advances past filtered-out events while the subscription delivers nothing. */
  private void idle(PartitionFeed feed) {
    long position = partition.position();
    if (projection.filter().isPresent()
        && (progress.awaited() > position
            || (progress.head() > position && partition.isStoredLongAgo()))) {
      position = feed.skipWhatDoesNotMatch(position);
    }
    partition.reached(position);
    if (position >= progress.head()) {
      wentWell();
    }
  }
}
