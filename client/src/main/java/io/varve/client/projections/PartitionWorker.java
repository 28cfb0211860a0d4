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
 * The thread of one partition, for as long as this runner owns it: claims it, follows the log from
 * its checkpoint on, and has what comes applied. All but {@link #stop}, {@link #wake}, {@link
 * #watch} and {@link #interrupt} happens on its own thread.
 *
 * <p>What fails outside a handler is mended in one way: everything in memory is dropped, the
 * partition is claimed again under the same token, and what its checkpoint then says is the truth,
 * whether the commit that was under way had happened or not.
 *
 * @param <T> the transaction of the store
 */
final class PartitionWorker<T> implements Runnable {

  private static final Logger LOG = LoggerFactory.getLogger(PartitionWorker.class);

  /** How to wait when the log or the store is away. */
  private static final RetryPolicy RESTARTS =
      new RetryPolicy(Duration.ofMillis(50), Duration.ofSeconds(2), 2.0, Integer.MAX_VALUE);

  /** Hears of a worker's end; called on its thread, as the last thing it does. */
  @FunctionalInterface
  interface Listener {
    /**
     * The worker has ended.
     *
     * @param why empty = it was told to stop; {@link FencedException} = somebody else has the
     *     partition; otherwise why the projection cannot go on at all
     */
    void ended(PartitionWorker<?> worker, Optional<Throwable> why);
  }

  private final VarveClient client;
  private final Projection<T> projection;
  private final Progress progress;
  private final Counters counters;
  private final Listener listener;
  private final StopSignal stop = new StopSignal();
  private final OwnedPartition<T> partition;
  private final ParkedActions<T> parkedActions;
  private final HandlerCalls<T> handler;
  private final BatchApplier<T> applier;
  private final Thread thread;

  // The worker's thread only.
  /** How often it has started again since it last got further, or had nothing to do. */
  private int restarts;

  /** How many of those restarts were for something else than a log or a store that is away. */
  private int fruitless;

  private long commitsAtRestart;
  private boolean claimed;

  /**
   * A worker that waits to be started.
   *
   * @param token the fencing token from the lease; 0 = take the store's next
   */
  PartitionWorker(
      VarveClient client,
      Projection<T> projection,
      int number,
      long token,
      Progress progress,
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
    this.handler = new HandlerCalls<>(projection, partition, stop);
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

  /** Asks it to end after the commit that is under way. Returns at once. */
  void stop() {
    stop.give();
  }

  /** Interrupts a handler that does not come back. */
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

  /** Tells it that something was asked for a parked source. */
  void wake() {
    parkedActions.wake();
  }

  /** Whether its thread has ended, after waiting for that at most this long. */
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
      LOG.info("{} is given up: {}", partition, e.getMessage());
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

  /** The log or the store is away: start again from the checkpoint, unless that is of no use. */
  private void failed(RuntimeException e) {
    if (AfterFailure.ofLogOrStore(e) == AfterFailure.STOP) {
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
    LOG.warn("{} starts again from its checkpoint in {} ms: {}", partition, millis, e.toString());
    LOG.debug("why {} starts again", partition, e);
    stop.pause(millis);
  }

  private void wentWell() {
    restarts = 0;
    fruitless = 0;
  }

  /** One claim and one subscription. */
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

  /** Nothing comes: what a filter has skipped may have moved the partition on nevertheless. */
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
