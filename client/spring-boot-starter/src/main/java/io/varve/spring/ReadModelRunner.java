package io.varve.spring;

import io.varve.client.DeadlineExceededException;
import io.varve.client.OverloadedException;
import io.varve.client.UnavailableException;
import io.varve.client.VarveClient;
import io.varve.client.projections.Checkpoint;
import io.varve.client.projections.CheckpointStoreException;
import io.varve.client.projections.JdbcCheckpointStore;
import io.varve.client.projections.ParkedAction;
import io.varve.client.projections.ParkedSource;
import io.varve.client.projections.Projection;
import io.varve.client.projections.ProjectionException;
import io.varve.client.projections.ProjectionMetrics;
import io.varve.client.projections.ProjectionRunner;
import io.varve.client.text.Warnings;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs one read model: prepares its generation, starts it, and makes it live. Thread-safe. */
final class ReadModelRunner {
  private static final Logger LOG = LoggerFactory.getLogger(ReadModel.class);

  /** Startup stops waiting for a live generation that has not advanced for this long. */
  private static final Duration STALL = Duration.ofSeconds(10);

  /** The old generation is paused for at most this long. */
  private static final Duration SWITCH_TIMEOUT = Duration.ofSeconds(30);

  private static final long RETRY_MILLIS = 500;

  final ReadModelBean bean;
  final Projection<Connection> projection;
  final VarveClient client;
  final ReadModelProperties options;
  final SpringTransactions transactions;

  private final JdbcCheckpointStore store;
  private boolean hasStarted;
  private volatile @Nullable Run run;

  ReadModelRunner(ReadModelBean bean, VarveClient client, ReadModelProperties options) {
    this.bean = bean;
    this.client = options.log() == null ? client : client.log(options.log());
    this.options = options;
    long seconds = Math.min(options.handlerTimeout().toSeconds() + 1, Integer.MAX_VALUE / 1_000);
    this.transactions = new SpringTransactions(bean.transactionManager, (int) seconds);
    this.store = transactions.store();
    this.projection = bean.projection(store, options);
  }

  /** Starts the runner, in the background if the cluster is unavailable. */
  synchronized void start() {
    createMissingTables();
    if (!hasStarted) {
      resetIfDue();
      hasStarted = true;
    }
    prepareGeneration();
    Run next = new Run();
    next.background.start(next::failed);
    run = next;
  }

  /** Only if they are missing, since the application may lack the privilege. */
  private void createMissingTables() {
    try {
      int unused = liveGeneration();
    } catch (CheckpointStoreException missing) {
      store.createTables();
    }
  }

  private int liveGeneration() {
    return store.liveGeneration(projection.name()).orElse(0);
  }

  private void resetIfDue() {
    if (options.resetAtStartup() || (transactions.hasRecreatedSchema() && bean.canReset())) {
      requireResettable();
      emptyAll();
    } else if (transactions.hasRecreatedSchema() && liveGeneration() > 0) {
      Warnings.warn(
          LOG,
          "Hibernate has recreated its tables (ddl-auto), but the read model {} continues from its checkpoint, so its entities lack the earlier events: add an @OnReset method, which makes it start over",
          projection.name());
    }
  }

  private void requireResettable() {
    if (!bean.canReset()) {
      throw bean.refused("cannot be reset without an @OnReset method, which empties its tables");
    }
  }

  private void emptyAll() {
    unchecked(() -> store.reset(projection.name(), unused -> bean.reset()));
  }

  /** Empties the tables for a new generation, unless it has its own. */
  private void prepareGeneration() {
    int live = liveGeneration();
    int generation = projection.generation();
    if (live >= generation) {
      return;
    }
    // An unreachable cluster must not leave readers with empty tables.
    if (live > 0) {
      var unused = client.head();
      if (bean.ownTablesSince() == generation) {
        return;
      }
      if (!bean.canReset()) {
        throw bean.refused(
            "would apply every event again to the tables of generation %s. Add an @OnReset method that empties them, or give generation %s its own tables and an @OnSwitchOver(generation = %2$s) method"
                .formatted(live, generation));
      }
    }
    unchecked(() -> store.rebuildInPlace(projection.name(), generation, unused -> bean.reset()));
  }

  private interface Work {
    void run() throws Exception;
  }

  private void unchecked(Work work) {
    try {
      work.run();
    } catch (Exception e) {
      throw new ProjectionException("cannot reset the read model " + projection + ": " + e, e);
    }
  }

  /** Blocks startup while the read model catches up, and throws if it fails meanwhile. */
  void awaitStartup() {
    Run started = running();
    if (!options.waitAtStartup() || started.background.current().isEmpty()) {
      return;
    }
    for (long before = position(); !started.isReady(); ) {
      long now = position();
      if (now <= before && liveGeneration() >= projection.generation()) {
        LOG.warn(
            "Read model {} is not advancing from position {}; startup continues", projection, now);
        return;
      }
      LOG.info("Startup waits for the read model {}, at position {}", projection, now);
      before = now;
    }
  }

  /** The average over the partitions of all instances. */
  private long position() {
    return store.checkpoints(projection.name(), projection.generation()).stream()
            .mapToLong(Checkpoint::position)
            .sum()
        / projection.partitions();
  }

  synchronized void reset() {
    requireResettable();
    running().background.close();
    try {
      emptyAll();
    } finally {
      start();
    }
    awaitStartup();
  }

  synchronized void stop() {
    Optional.ofNullable(run).ifPresent(last -> last.background.close());
    run = null;
  }

  private Run running() {
    return Optional.ofNullable(run).orElseThrow(() -> bean.refused("has been stopped"));
  }

  /** Returns the projection's runner, once it has reached the cluster. */
  ProjectionRunner<Connection> runner() {
    Run started = running();
    return started
        .background
        .await(started.failure == null ? options.awaitTimeout() : Duration.ZERO)
        .orElseThrow(
            () ->
                started.failure != null
                    ? new ProjectionException(
                        "the read model " + projection + " could not start: " + started.failure,
                        started.failure)
                    : new UnavailableException(
                        "the read model " + projection + " has not reached the cluster yet", null));
  }

  Optional<ProjectionMetrics> metrics() {
    return Optional.ofNullable(run)
        .flatMap(now -> now.background.current())
        .map(ProjectionRunner::metrics);
  }

  /** Why it has failed, unless a newer generation has replaced it. */
  Optional<Throwable> failure() {
    return Optional.ofNullable(run).map(now -> now.failure);
  }

  /** One start of the read model, until it is stopped. */
  private final class Run implements BackgroundRunner.Task<ProjectionRunner<Connection>> {
    final BackgroundRunner<ProjectionRunner<Connection>> background =
        new BackgroundRunner<>("read model " + projection.name(), this);

    /** Completes when the generation has caught up and is live. */
    private final CompletableFuture<Void> ready = new CompletableFuture<>();

    volatile @Nullable Throwable failure;

    @Override
    public ProjectionRunner<Connection> start() {
      return ProjectionRunner.start(client, projection);
    }

    @Override
    public void attend(ProjectionRunner<Connection> runner) throws Exception {
      try {
        while (!catchUp(runner)) {
          Thread.sleep(RETRY_MILLIS);
        }
        ready.complete(null);
        runner.done().get();
      } catch (ExecutionException ended) {
        ready.completeExceptionally(ended.getCause());
        // A deployment ends the older generation, whose instances stay healthy.
        if (liveGeneration() <= projection.generation()) {
          throw ended;
        }
      }
    }

    /** Returns whether the generation has reached the head and is live. */
    private boolean catchUp(ProjectionRunner<Connection> runner) throws Exception {
      if (runner.done().isDone()) {
        runner.done().get();
        return true;
      }
      try {
        var unused = runner.await(client.head().position()).get();
        if (!runner.isLive()) {
          List<ParkedSource> parked = runner.parked();
          if (!parked.isEmpty()) {
            reportIfSettled(parked);
            return false;
          }
          runner.switchOver(SWITCH_TIMEOUT, connection -> bean.switchOver());
          LOG.info("Read model {} is live", projection);
        }
        return true;
      } catch (UnavailableException
          | OverloadedException
          | DeadlineExceededException
          | CheckpointStoreException
          | TimeoutException e) {
        LOG.warn("Read model {} cannot catch up yet, retrying: {}", projection, e.toString());
        return false;
      }
    }

    /** A starting runner retries the sources that an earlier release has parked. */
    private void reportIfSettled(List<ParkedSource> parked) {
      if (!ready.isDone() && parked.stream().allMatch(one -> one.action() == ParkedAction.NONE)) {
        String why =
            "the rebuild %s cannot go live while it has parked sources (%s), such as '%s' for %s"
                .formatted(
                    projection, parked.size(), parked.get(0).source(), parked.get(0).error());
        LOG.warn("{}", why);
        ready.completeExceptionally(new ProjectionException(why));
      }
    }

    void failed(Throwable why) {
      failure = why;
      ready.completeExceptionally(why);
    }

    /** Waits for at most {@link #STALL}. */
    boolean isReady() {
      try {
        ready.get(STALL.toNanos(), TimeUnit.NANOSECONDS);
        return true;
      } catch (TimeoutException stillBehind) {
        return false;
      } catch (ExecutionException e) {
        throw new ProjectionException(
            "the read model " + projection + " has failed: " + e.getCause(), e.getCause());
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new ProjectionException(
            "interrupted while the read model " + projection + " catches up", e);
      }
    }

    @Override
    public void close(ProjectionRunner<Connection> runner) {
      runner.close();
    }
  }
}
