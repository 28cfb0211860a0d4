package io.varve.client.projections;

import io.varve.client.DeadlineExceededException;
import io.varve.client.LogMovedException;
import io.varve.client.LogNotFoundException;
import io.varve.client.LogWatch;
import io.varve.client.VarveClient;
import io.varve.client.VarveException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a projection on every log whose name has a given prefix, including logs created later. Each
 * log has its own projection and checkpoint. Only logs with new events use threads and a
 * subscription, a few at a time and in turns. Thread-safe.
 *
 * <p>A failed projection does not block the other logs. The cause is logged and listed by {@link
 * ProjectionRunner#failures} for the client passed to {@code start}. Run a prefix in only one
 * process at a time; to use several processes, give each its own prefix.
 *
 * <p>Start one runner for each of {@link VarveClient#clusters}, with the same stores. When a log
 * moves, the other cluster's runner continues from its checkpoint.
 *
 * @param <T> the stores' transaction type
 */
public final class LogsRunner<T> implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LogsRunner.class);

  private static final int AT_A_TIME = 8;

  /** The time slice of a log with a backlog, and how long an idle log keeps its runner. */
  private static final Duration TURN = Duration.ofSeconds(2);

  private static final Duration AWAY = Duration.ofSeconds(1);

  private final VarveClient client;
  private final Function<String, Projection<T>> projections;
  private final LogWatch watch;
  private final LogScheduler turns = new LogScheduler();
  private final List<Thread> threads = new ArrayList<>();
  private final CompletableFuture<Void> done = new CompletableFuture<>();

  private LogsRunner(
      VarveClient client, String prefix, Function<String, Projection<T>> projections) {
    this.client = client;
    this.projections = projections;
    this.watch = client.logs().watch(prefix);
  }

  /**
   * Starts a runner that processes up to eight logs concurrently.
   *
   * @param client owned by the caller; must not be closed before the runner
   * @param projections maps a log name to its projection; called repeatedly and from several
   *     threads. The projections must differ in name or store, and must not be partitioned
   */
  public static <T> LogsRunner<T> start(
      VarveClient client, String prefix, Function<String, Projection<T>> projections) {
    return start(client, prefix, projections, AT_A_TIME);
  }

  /**
   * Starts a runner that processes up to {@code atATime} logs concurrently, 1 to 256. Each uses
   * three threads.
   */
  public static <T> LogsRunner<T> start(
      VarveClient client, String prefix, Function<String, Projection<T>> projections, int atATime) {
    if (atATime < 1 || atATime > 256) {
      throw new IllegalArgumentException("atATime must be 1 to 256: " + atATime);
    }
    LogsRunner<T> runner =
        new LogsRunner<>(client, prefix, Objects.requireNonNull(projections, "projections"));
    runner.threads.add(new Thread(runner::follow, "varve-logs-" + prefix));
    for (int i = 0; i < atATime; i++) {
      runner.threads.add(new Thread(runner::work, "varve-logs-" + prefix + i));
    }
    for (Thread thread : runner.threads) {
      thread.setDaemon(true);
      thread.start();
    }
    return runner;
  }

  /**
   * Returns a future that completes normally after {@link #close()}, or exceptionally if watching
   * the logs fails.
   */
  public CompletableFuture<Void> done() {
    return done.copy();
  }

  /**
   * Waits until every event of a log up to a position is applied or parked.
   *
   * @throws DeadlineExceededException if it takes longer than the deadline
   * @throws ProjectionException if that log's projection or this runner has ended
   */
  public void await(String log, long position, Duration deadline) throws InterruptedException {
    turns.await(log, position, deadline);
  }

  /** Returns the parked sources of a log. */
  public List<ParkedSource> parked(String log) {
    return checkpoints(projections.apply(log)).stream()
        .flatMap(one -> one.parked().stream())
        .toList();
  }

  /**
   * Requests an action on a parked source, as {@link ProjectionRunner#resume} does.
   *
   * @return whether the source is parked
   */
  public boolean request(String log, String source, ParkedAction action) {
    Projection<T> projection = projections.apply(log);
    boolean parked =
        projection.store().request(projection.name(), projection.generation(), source, action);
    turns.wake(log);
    return parked;
  }

  /** Stops this runner, calling {@link ProjectionRunner#close} for each active log. Idempotent. */
  @Override
  public void close() {
    turns.close();
    watch.close();
    try {
      for (Thread thread : threads) {
        thread.join();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    done.complete(null);
  }

  private void follow() {
    try {
      while (true) {
        LogWatch.Changes changes = watch.next();
        changes
            .moved()
            .forEach(log -> turns.moved(log.name(), log.head(), log.movedTo().isPresent()));
        changes.dropped().forEach(turns::dropped);
      }
    } catch (InterruptedException | RuntimeException e) {
      if (turns.close()) {
        LOG.error("watching the logs failed; stopping their projections", e);
        FailedProjections.failed(client, Thread.currentThread().getName(), e);
        done.completeExceptionally(e);
      }
    }
  }

  private void work() {
    try {
      for (Optional<String> log = turns.take(); log.isPresent(); log = turns.take()) {
        takeTurn(log.get());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void takeTurn(String log) throws InterruptedException {
    String name = log;
    try {
      Projection<T> projection = projections.apply(log);
      name = projection.name();
      if (projection.shared()) {
        throw new ProjectionException(
            "projection " + projection + " has partitions, which a LogsRunner does not share");
      }
      FailedProjections.started(client, name);
      run(log, projection);
    } catch (LogNotFoundException e) {
      turns.dropped(log);
    } catch (RuntimeException e) {
      if (e instanceof LogMovedException
          || (e instanceof FencedException && turns.firstFence(log))) {
        // The watch decides whose log it is: a node can lag, and the former runner can claim late.
        LOG.info("the projection of log {} is being handed over: {}", log, e.getMessage());
        turns.pause(AWAY);
        turns.wake(log);
      } else if (isPassing(e)) {
        LOG.warn("the projection of log {} failed and will be retried: {}", log, e.toString());
        turns.pause(AWAY);
        turns.wake(log);
      } else {
        LOG.error("the projection of log {} failed permanently", log, e);
        FailedProjections.failed(client, name, e);
        turns.failed(log, e);
      }
    } finally {
      turns.giveBack(log);
    }
  }

  private static boolean isPassing(RuntimeException e) {
    return e instanceof VarveException
        ? FailureAction.ofLogOrStore(e) != FailureAction.STOP
        : e instanceof CheckpointStoreException && Causes.isPassing(e);
  }

  private void run(String log, Projection<T> projection) throws InterruptedException {
    // Start the runner even without work: that detects a restore, or two logs sharing a name.
    try (ProjectionRunner<T> runner =
        ProjectionRunner.start(
            client.log(log),
            projection,
            e -> e instanceof LogMovedException || e instanceof FencedException)) {
      long began = System.nanoTime();
      while (!turns.isClosed()) {
        long head = turns.head(log);
        long before = runner.metrics().position();
        if (reaches(runner, head) && !hasRequests(projection)) {
          turns.applied(log, head);
          if (!turns.movesSoon(log, TURN)) {
            return;
          }
        }
        // Do not yield while an event is being retried: its attempt count would be reset.
        boolean goesOn = runner.metrics().position() > before;
        if (goesOn && System.nanoTime() - began > TURN.toNanos() && turns.othersWait()) {
          return;
        }
      }
    }
  }

  private static boolean reaches(ProjectionRunner<?> runner, long position) {
    try {
      runner.await(position, TURN);
      return true;
    } catch (DeadlineExceededException e) {
      return false;
    }
  }

  /** Whether an action on a parked source is pending. If so, pauses briefly. */
  private boolean hasRequests(Projection<T> projection) throws InterruptedException {
    boolean any =
        checkpoints(projection).stream()
            .flatMap(one -> one.parked().stream())
            .anyMatch(source -> source.action() != ParkedAction.NONE);
    if (any) {
      turns.pause(AWAY.dividedBy(10));
    }
    return any;
  }

  private static List<Checkpoint> checkpoints(Projection<?> projection) {
    return projection.store().checkpoints(projection.name(), projection.generation());
  }
}
