package io.varve.node.pipeline;

import io.varve.metrics.Metrics;
import io.varve.node.membership.Replicator;
import io.varve.node.pipeline.PipelineAnswer.NotAppended;
import io.varve.node.pipeline.PipelineAnswer.Reason;
import io.varve.node.pipeline.PipelineAnswer.Unknown;
import io.varve.node.scheduling.ThreadPools;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Batches queued appends into Raft entries.
 *
 * <p>After {@link #submit}, a single thread drives a {@link Batcher}: it proposes the queued
 * appends as one entry while fewer than {@code maxInFlight} are outstanding, and answers the
 * appends of completed entries. The thread checks deadlines every {@code sweepInterval} while
 * appends are pending, and otherwise parks without a timeout.
 *
 * <p>Appends reach each log in submission order. When an entry fails, all queued appends are
 * rejected before the next entry is proposed, so that none overtakes the failed ones.
 *
 * <p>Thread-safe.
 */
public final class AppendPipeline implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(AppendPipeline.class);

  private static final NotAppended CLOSED =
      new NotAppended(Reason.CLOSED, "this node is shutting down");
  private static final Unknown CLOSED_IN_FLIGHT =
      new Unknown("this node shut down after the append was handed to the cluster");

  private static final long BLOCKED_NANOS = Duration.ofMillis(250).toNanos();

  private final PipelineOptions options;
  private final Doorbell doorbell = new Doorbell();

  private final ExecutorService shortChecks = checkWorkers("validation");
  private final ExecutorService longChecks = checkWorkers("long-validation");
  private final Batcher batcher;
  private final Thread thread;

  /** Set by close: the nanoTime deadline for entries in flight. */
  private volatile @Nullable Long closeByNanos;

  /** Set when the thread exits, so that a racing submit rejects its own append. */
  private volatile boolean stopped;

  /** The nanoTime at which the running turn began; null between turns. */
  private volatile @Nullable Long turnStartNanos;

  private AppendPipeline(
      Replicator replicator, AppendCheck check, PipelineOptions options, Metrics metrics) {
    this.options = options;
    this.batcher =
        new Batcher(
            replicator,
            check,
            new DeferredChecks.Workers(shortChecks, longChecks),
            options,
            metrics,
            doorbell::ring);
    this.thread = new Thread(this::run, "varve-append-pipeline");
    this.thread.setDaemon(true);
  }

  /** A quarter of the cores, but at least two threads. The append queue bounds the tasks. */
  private static ExecutorService checkWorkers(String name) {
    int threads = Math.max(2, Runtime.getRuntime().availableProcessors() / 4);
    return ThreadPools.bounded(name, threads, Integer.MAX_VALUE);
  }

  /** Starts a pipeline without an append check or exported metrics. */
  public static AppendPipeline start(Replicator replicator, PipelineOptions options) {
    return start(replicator, AppendCheck.NONE, options, new Metrics());
  }

  public static AppendPipeline start(
      Replicator replicator, AppendCheck check, PipelineOptions options, Metrics metrics) {
    AppendPipeline pipeline = new AppendPipeline(replicator, check, options, metrics);
    pipeline.thread.start();
    return pipeline;
  }

  /**
   * Queues an append without blocking. The answer comes on the pipeline's thread, or at once on the
   * caller's if the queue is full or the pipeline closed.
   */
  public void submit(PendingAppend append) {
    if (closeByNanos != null) {
      batcher.giveBack(append, CLOSED);
    } else if (batcher.submit(append)) {
      if (stopped) {
        batcher.giveBack(append, CLOSED);
      }
    }
    if (!append.isFollowed()) {
      doorbell.ringForArrival();
    }
  }

  /** False once the pipeline is closed or has failed. */
  public boolean running() {
    return closeByNanos == null;
  }

  /** Whether the pipeline's thread is stuck, for example in a read from a hung disk. */
  public boolean isBlocked() {
    Long start = turnStartNanos;
    return start != null && options.time().nanoTime() - start > BLOCKED_NANOS;
  }

  /** How many appends wait in the queue. */
  public int queued() {
    return batcher.queued();
  }

  /**
   * Stops the pipeline. Queued appends are answered as not appended. Appends still in flight after
   * {@code grace} are answered as unknown.
   */
  public void close(Duration grace) {
    closeByNanos = options.time().nanoTime() + grace.toNanos();
    doorbell.ring();
    boolean interrupted = false;
    while (thread.isAlive()) {
      try {
        thread.join();
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /** Stops without waiting for entries in flight. */
  @Override
  public void close() {
    close(Duration.ZERO);
  }

  private void run() {
    try {
      while (closeByNanos == null) {
        turnStartNanos = options.time().nanoTime();
        batcher.turn();
        turnStartNanos = null;
        doorbell.await(
            batcher.wakesOnArrival(),
            batcher.sleepNanos(),
            () -> closeByNanos != null || batcher.hasNews());
      }
      drainToClose();
    } catch (Throwable e) {
      // Without its thread the pipeline would accept appends and never answer them.
      LOG.error("The append pipeline failed; answering all pending appends", e);
      closeByNanos = options.time().nanoTime();
    } finally {
      batcher.answerAll(CLOSED_IN_FLIGHT);
      stopped = true;
      batcher.giveBackQueued(CLOSED);
      ThreadPools.close(shortChecks);
      ThreadPools.close(longChecks);
    }
  }

  private void drainToClose() {
    batcher.giveBackQueued(CLOSED);
    Long closeBy = closeByNanos;
    while (closeBy != null && batcher.isBusy() && closeBy - options.time().nanoTime() > 0) {
      batcher.answerSettled();
      doorbell.await(false, options.sweepInterval().toNanos(), batcher::owesAnswers);
    }
  }
}
