package io.varve.client.internal.projections.logs;

import io.varve.client.VarveClient;
import io.varve.client.internal.projections.definition.ProjectionDefinition;
import io.varve.client.internal.projections.partitions.Counters;
import io.varve.client.internal.projections.partitions.Gauges;
import io.varve.client.internal.projections.partitions.LocalProgress;
import io.varve.client.internal.projections.partitions.LocalProgress.Local;
import io.varve.client.internal.projections.partitions.PartitionWorker;
import io.varve.client.internal.projections.partitions.Supervisor;
import io.varve.client.internal.projections.partitions.WorkerContext;
import io.varve.client.internal.projections.time.Clock;
import io.varve.client.projections.Checkpoint;
import java.time.Duration;
import java.util.Optional;

/**
 * Applies one log's events until it is idle, or others have waited long enough.
 *
 * @param <T> the store's transaction type
 */
final class LogTurn<T> {
  /** The time slice of a log with a backlog, and how long an idle log keeps its worker. */
  private static final Duration SLICE = Duration.ofSeconds(2);

  final String log;
  final PartitionWorker<T> worker;
  final Thread thread = Thread.currentThread();

  private final LogProjection<T> opened;
  private final LogScheduler scheduler;
  private final LocalProgress progress = new LocalProgress(this::progressed);
  private final Counters counters;
  private final Clock clock;
  private final long beganNanos;

  // The worker's thread only.
  private long work = -1;
  private boolean worked;
  private long workedNanos;

  /** The polling thread only. */
  private long renewedNanos;

  LogTurn(
      VarveClient client,
      String log,
      LogProjection<T> opened,
      LogScheduler scheduler,
      Supervisor supervisor,
      Runnable reopen) {
    this.log = log;
    this.opened = opened;
    this.scheduler = scheduler;
    this.clock = supervisor.clock;
    this.beganNanos = clock.nanoTime();
    this.renewedNanos = beganNanos;
    this.counters = new Counters(Optional.of(supervisor.counters));
    this.worker =
        new PartitionWorker<>(
            new WorkerContext<>(
                client,
                supervisor,
                opened.projection(),
                progress,
                counters,
                scheduler.retries(log),
                reopen),
            0,
            0);
    scheduler.blockage(log).ifPresent(worker::inherit);
  }

  /** Runs the turn on this thread, and returns the worker's failure, if any. */
  Optional<Throwable> run(Optional<Checkpoint> claimed) {
    Gauges gauges = new Gauges(opened.projection(), opened.projection().name());
    gauges.register(() -> scheduler.metrics(log, counters));
    try {
      return claimed.isPresent() ? worker.run(claimed.get()) : worker.run();
    } finally {
      gauges.unregister();
    }
  }

  ProjectionDefinition<T> projection() {
    return opened.projection();
  }

  void renewIfDue(String runner) {
    if (clock.nanoTime() - renewedNanos > opened.projection().lease().toNanos() / 3) {
      renewedNanos = clock.nanoTime();
      opened.database().ifPresent(database -> database.renew(opened.partition(), runner));
    }
  }

  /** Frees the thread of a blocked log for the logs that wait. Callable from any thread. */
  void yieldIfBlocked() {
    if (progress.blockedBy().isPresent() && scheduler.othersWait()) {
      worker.stop();
    }
  }

  /**
   * Does not end a turn between the retries that lead to parking: a new turn would reset their
   * count.
   */
  private void progressed() {
    Local state = progress.locals().get(0);
    scheduler.progressed(log, state);
    long head = scheduler.head(log);
    progress.head(head);
    progress.awaited(head);

    long now = clock.nanoTime();
    long done = state.position() + counters.applied.sum();
    if (done != work) {
      worked = work >= 0;
      work = done;
      workedNanos = now;
    }
    boolean idle = state.position() >= head && !state.hasRequests();
    boolean usedUp = worked && now - beganNanos > SLICE.toNanos();
    if (scheduler.othersWait() ? idle || usedUp : idle && now - workedNanos > SLICE.toNanos()) {
      worker.stop();
    }
    yieldIfBlocked();
  }
}
