package io.varve.node.pipeline;

import io.varve.metrics.Metrics;
import io.varve.node.membership.Replicator;
import java.util.function.BiConsumer;

/** The append pipeline, driven by a simulation instead of its own thread. */
public final class SteppedPipeline {

  private final BiConsumer<Long, Runnable> later;
  private final Batcher batcher;
  private boolean scheduled;
  private long turns;

  /**
   * Creates a pipeline in front of a Raft group.
   *
   * @param later schedules a task after a delay in nanoseconds
   */
  public SteppedPipeline(
      Replicator replicator, PipelineOptions options, BiConsumer<Long, Runnable> later) {
    this.later = later;
    this.batcher =
        new Batcher(
            replicator,
            AppendCheck.NONE,
            new DeferredChecks.Workers(Runnable::run, Runnable::run),
            options,
            new Metrics(),
            this::wake);
  }

  /** As {@link AppendPipeline#submit}. */
  public void submit(PendingAppend append) {
    if (batcher.submit(append)) {
      wake();
    }
  }

  private void wake() {
    if (!scheduled) {
      scheduled = true;
      later.accept(0L, this::turn);
    }
  }

  private void turn() {
    scheduled = false;
    long turn = ++turns;
    batcher.turn();
    if (batcher.hasNews()) {
      wake();
    } else if (batcher.sleepNanos() > 0) {
      later.accept(batcher.sleepNanos(), () -> wakeIfAsleepSince(turn));
    }
  }

  private void wakeIfAsleepSince(long turn) {
    if (turn == turns) {
      wake();
    }
  }
}
