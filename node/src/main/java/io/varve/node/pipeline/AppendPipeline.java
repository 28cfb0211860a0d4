package io.varve.node.pipeline;

import io.varve.node.membership.Replicator;
import io.varve.node.metrics.Metrics;
import io.varve.node.pipeline.PipelineAnswer.NotAppended;
import io.varve.node.pipeline.PipelineAnswer.Reason;
import io.varve.node.pipeline.PipelineAnswer.Unknown;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes one Raft entry of all appends that have queued.
 *
 * <p>One thread does everything after {@link #submit}: it drives a {@link Batcher}, which takes
 * what has queued, hands it over as one entry while fewer than {@code maxInFlight} are outstanding,
 * and answers the appends of settled entries. It sleeps when there is nothing to do, without a
 * timer; while appends wait for an answer it looks at their deadlines every {@code sweepInterval}.
 *
 * <p>Appends reach the log in the order they were submitted. When an entry fails, everything still
 * queued is given back as not appended before anything else is handed over, so that nothing
 * submitted later overtakes what failed.
 *
 * <p>Thread-safe.
 */
public final class AppendPipeline implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(AppendPipeline.class);

  private static final NotAppended CLOSED =
      new NotAppended(Reason.CLOSED, "this node is shutting down");
  private static final Unknown CLOSED_IN_FLIGHT =
      new Unknown("this node shut down after the append was handed to the cluster");

  private final PipelineOptions options;
  private final Doorbell doorbell = new Doorbell();
  private final Batcher batcher;
  private final Thread thread;

  /** Set by close: how long what is in flight is still waited for, on the nanoTime scale. */
  private volatile @Nullable Long closeByNanos;

  /** Set as the thread's last act, so that a submit that raced with it answers for itself. */
  private volatile boolean stopped;

  private AppendPipeline(
      Replicator replicator, AppendCheck check, PipelineOptions options, Metrics metrics) {
    this.options = options;
    this.batcher = new Batcher(replicator, check, options, metrics, doorbell::ring);
    this.thread = new Thread(this::run, "varve-append-pipeline");
    this.thread.setDaemon(true);
  }

  /** Starts a pipeline in front of a Raft group, whose metrics nobody looks at. */
  public static AppendPipeline start(Replicator replicator, PipelineOptions options) {
    return start(replicator, AppendCheck.NONE, options, new Metrics());
  }

  /** Starts a pipeline in front of a Raft group. */
  public static AppendPipeline start(
      Replicator replicator, AppendCheck check, PipelineOptions options, Metrics metrics) {
    AppendPipeline pipeline = new AppendPipeline(replicator, check, options, metrics);
    pipeline.thread.start();
    return pipeline;
  }

  /**
   * Checks an append on this thread, and queues it. Never waits. The append is answered later on
   * the pipeline's thread, or at once on this one when the queue is full or the pipeline closed.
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

  /** Whether it takes appends: false once it was closed or has failed. */
  public boolean running() {
    return closeByNanos == null;
  }

  /** How many appends wait in the queue. */
  public int queued() {
    return batcher.queued();
  }

  /**
   * Stops. Queued appends are answered as not appended; what is in flight is waited for at most as
   * long as given and then answered as unknown.
   */
  public void close(Duration grace) {
    closeByNanos = options.nanoTime().getAsLong() + grace.toNanos();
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

  /** Stops at once: nothing in flight is waited for. */
  @Override
  public void close() {
    close(Duration.ZERO);
  }

  private void run() {
    try {
      while (closeByNanos == null) {
        batcher.turn();
        doorbell.await(
            batcher.hearsArrivals(),
            batcher.sleepNanos(),
            () -> closeByNanos != null || batcher.hasNews());
      }
      drainToClose();
    } catch (Throwable e) {
      // Without its thread the pipeline would accept appends and never answer them.
      LOG.error("The append pipeline failed; every append it holds is answered now", e);
      closeByNanos = options.nanoTime().getAsLong();
    } finally {
      batcher.answerAll(CLOSED_IN_FLIGHT);
      stopped = true;
      batcher.giveBackQueued(CLOSED);
    }
  }

  private void drainToClose() {
    batcher.giveBackQueued(CLOSED);
    Long closeBy = closeByNanos;
    while (closeBy != null && batcher.isBusy() && closeBy - options.nanoTime().getAsLong() > 0) {
      batcher.answerSettled();
      doorbell.await(false, options.sweepInterval().toNanos(), batcher::owesAnswers);
    }
  }
}
