package io.varve.spring;

import io.varve.client.DeadlineExceededException;
import io.varve.client.EventsGoneException;
import io.varve.client.OverloadedException;
import io.varve.client.UnavailableException;
import io.varve.client.VarveClient;
import io.varve.client.projections.Applied;
import io.varve.client.projections.CheckpointStoreException;
import io.varve.client.projections.ParkedAction;
import io.varve.client.projections.ParkedSource;
import io.varve.client.projections.Projection;
import io.varve.client.projections.ProjectionException;
import io.varve.client.projections.ProjectionMetrics;
import io.varve.client.projections.ProjectionRunner;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One start of a read model: it catches up, goes live, and serves waits. Thread-safe. */
final class ReadModelRun implements BackgroundRunner.Task<ProjectionRunner<Connection>> {
  private static final Logger LOG = LoggerFactory.getLogger(ReadModel.class);

  /** Startup stops waiting for a live generation that has not advanced for this long. */
  private static final Duration STALL = Duration.ofSeconds(10);

  /** The old generation is paused for at most this long. */
  private static final Duration SWITCH_TIMEOUT = Duration.ofSeconds(30);

  private static final long RETRY_MILLIS = 500;

  private final ReadModelBean bean;
  private final VarveClient client;
  private final Projection<Connection> projection;
  private final Supplier<ProjectionRunner<Connection>> starter;
  private final BackgroundRunner<ProjectionRunner<Connection>> background;
  private final StoredProgress stored;
  private final CompletableFuture<Void> caughtUp = new CompletableFuture<>();
  private final CompletableFuture<Void> live = new CompletableFuture<>();
  private volatile boolean maySwitchOver;
  private volatile @Nullable Throwable failure;

  ReadModelRun(
      ReadModelBean bean,
      VarveClient client,
      Projection<Connection> projection,
      Supplier<ProjectionRunner<Connection>> starter) {
    this.bean = bean;
    this.client = client;
    this.projection = projection;
    this.starter = starter;
    this.background = new BackgroundRunner<>("read model " + projection.name(), this);
    this.stored = new StoredProgress(projection);
  }

  /** Starts the runner, in the background if the cluster is unavailable. */
  void begin() {
    background.start(
        why -> {
          failure = why;
          endStartup(why);
        });
  }

  void allowSwitchOver() {
    maySwitchOver = true;
  }

  void stop() {
    background.close();
  }

  @Override
  public ProjectionRunner<Connection> start() {
    return starter.get();
  }

  @Override
  public void close(ProjectionRunner<Connection> runner) {
    runner.close();
  }

  @Override
  public void attend(ProjectionRunner<Connection> runner) throws Exception {
    try {
      while (!runner.done().isDone() && !tryToGoLive(runner)) {
        Thread.sleep(RETRY_MILLIS);
      }
      runner.done().get();
    } catch (ExecutionException ended) {
      endStartup(Objects.requireNonNullElse(ended.getCause(), ended));
      // A deployment ends the older generation, whose instances stay healthy.
      if (!isReplaced()) {
        throw ended;
      }
    }
  }

  /** False if the database does not answer, so that the runner's own failure is reported. */
  private boolean isReplaced() {
    try {
      return stored.liveGeneration() > projection.generation();
    } catch (CheckpointStoreException e) {
      LOG.debug("Cannot read the live generation of the read model {}", projection, e);
      return false;
    }
  }

  private boolean tryToGoLive(ProjectionRunner<Connection> runner) throws Exception {
    try {
      var unused = runner.await(client.head().position()).get();
      List<ParkedSource> parked = runner.parked();
      if (!runner.isLive()) {
        if (!parked.isEmpty()) {
          failStartupIfSettled(parked);
          return false;
        }
        caughtUp.complete(null);
        if (!maySwitchOver) {
          return false;
        }
        runner.switchOver(SWITCH_TIMEOUT, connection -> bean.switchOver());
        LOG.info("Read model {} is live", projection);
      } else if (!parked.isEmpty()) {
        LOG.warn("Read model {} is incomplete, because it has {}", projection, describe(parked));
      }
      caughtUp.complete(null);
      live.complete(null);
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
  private void failStartupIfSettled(List<ParkedSource> parked) {
    if (!live.isDone() && parked.stream().allMatch(one -> one.action() == ParkedAction.NONE)) {
      String why = "the rebuild " + projection + " cannot go live while it has " + describe(parked);
      LOG.warn("{}", why);
      endStartup(new ProjectionException(why));
    }
  }

  private static String describe(List<ParkedSource> parked) {
    return "parked sources (%s), such as '%s' for %s"
        .formatted(parked.size(), parked.get(0).source(), parked.get(0).error());
  }

  private void endStartup(Throwable why) {
    caughtUp.completeExceptionally(why);
    live.completeExceptionally(why);
  }

  /** Blocks until it has caught up and, if that is allowed, is live. Throws if it fails first. */
  void awaitStartup() {
    if (background.current().isEmpty()) {
      return;
    }
    for (long before = stored.position(); !completes(maySwitchOver ? live : caughtUp); ) {
      long now = stored.position();
      if (now <= before && stored.liveGeneration() >= projection.generation()) {
        LOG.warn(
            "Read model {} is not advancing from position {}; startup continues", projection, now);
        live.complete(null);
        return;
      }
      LOG.info("Startup waits for the read model {}, at position {}", projection, now);
      before = now;
    }
  }

  /** Waits for at most {@link #STALL}. */
  private boolean completes(CompletableFuture<Void> stage) {
    try {
      stage.get(STALL.toNanos(), TimeUnit.NANOSECONDS);
      return true;
    } catch (TimeoutException stillBehind) {
      return false;
    } catch (ExecutionException e) {
      throw failed(Objects.requireNonNullElse(e.getCause(), e));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new ProjectionException(
          "interrupted while the read model " + projection + " catches up", e);
    }
  }

  private ProjectionException failed(Throwable why) {
    String remedy =
        why instanceof EventsGoneException
            ? ". In a @ReadModel, set skipExpired or narrow its sources"
            : "";
    return new ProjectionException(
        "the read model " + projection + " has failed: " + why + remedy, why);
  }

  /** Returns the projection's runner, once it has reached the cluster. */
  ProjectionRunner<Connection> runner(Duration timeout) {
    return background
        .await(failure == null ? timeout : Duration.ZERO)
        .orElseThrow(
            () ->
                failure()
                    .<RuntimeException>map(this::failed)
                    .orElseGet(
                        () ->
                            new UnavailableException(
                                "the read model " + projection + " has not reached the cluster yet",
                                null)));
  }

  /** Waits for a position, also of a generation or run that has replaced this one. */
  Applied await(long position, Duration timeout) {
    long deadline = System.nanoTime() + timeout.toNanos();
    ProjectionRunner<Connection> runner = runner(timeout);
    try {
      return runner.await(position, timeout);
    } catch (ProjectionException ended) {
      if (Thread.currentThread().isInterrupted() || !(background.isClosed() || isReplaced())) {
        throw ended;
      }
      return stored.awaitLive(position, deadline);
    }
  }

  Optional<ProjectionMetrics> metrics() {
    return background.current().map(ProjectionRunner::metrics);
  }

  /** Why it has failed, unless a newer generation has replaced it. */
  Optional<Throwable> failure() {
    return Optional.ofNullable(failure);
  }
}
