package io.varve.client.projections;

import io.varve.client.DeadlineExceededException;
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
 * Runs a projection over every log of a prefix, later ones too. Each log has a projection of its
 * own, with a checkpoint of its own. Only logs that have moved take a thread and a subscription, a
 * few at a time and in turns. Thread-safe.
 *
 * <p>A log whose projection cannot go on holds no other back: the cause is logged, and listed by
 * {@link ProjectionRunner#failures} of the client that this was started with. One process runs a
 * prefix at a time; to use several, give each a prefix of its own.
 *
 * @param <T> the transaction of the projections' stores
 */
public final class LogsRunner<T> implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LogsRunner.class);

  private static final int AT_A_TIME = 8;

  /** How long a log with a backlog may let others wait, and an idle one keeps its runner. */
  private static final Duration TURN = Duration.ofSeconds(2);

  private static final Duration AWAY = Duration.ofSeconds(1);

  private final VarveClient client;
  private final Function<String, Projection<T>> projections;
  private final LogWatch watch;
  private final LogTurns turns = new LogTurns();
  private final List<Thread> threads = new ArrayList<>();
  private final CompletableFuture<Void> done = new CompletableFuture<>();

  private LogsRunner(
      VarveClient client, String prefix, Function<String, Projection<T>> projections) {
    this.client = client;
    this.projections = projections;
    this.watch = client.logs().watch(prefix);
  }

  /**
   * Starts, with up to eight logs at a time.
   *
   * @param client stays the caller's; must not be closed before the runner
   * @param projections gives the projection for a log's name, again and again and from several
   *     threads. Each log's must have another name or store, and no partitions
   */
  public static <T> LogsRunner<T> start(
      VarveClient client, String prefix, Function<String, Projection<T>> projections) {
    return start(client, prefix, projections, AT_A_TIME);
  }

  /** The same with another number of logs at a time, 1 to 256. Each takes three threads. */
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

  /** Completes normally after {@link #close()}, exceptionally when the logs cannot be watched. */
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

  /** The parked sources of a log. */
  public List<ParkedSource> parked(String log) {
    return checkpoints(projections.apply(log)).stream()
        .flatMap(one -> one.parked().stream())
        .toList();
  }

  /**
   * Asks for something to be done with a parked source, as {@link ProjectionRunner#resume} does.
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

  /** Ends, as {@link ProjectionRunner#close} does for each log that has its turn. Idempotent. */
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
        changes.moved().forEach(log -> turns.moved(log.name(), log.head()));
        changes.dropped().forEach(turns::dropped);
      }
    } catch (InterruptedException | RuntimeException e) {
      if (turns.close()) {
        LOG.error("the projections of several logs cannot go on", e);
        EndedProjections.failed(client, Thread.currentThread().getName(), e);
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
      EndedProjections.started(client, name);
      run(log, projection);
    } catch (LogNotFoundException e) {
      turns.dropped(log);
    } catch (RuntimeException e) {
      if (isPassing(e)) {
        LOG.warn("the projection of the log {} tries again: {}", log, e.toString());
        turns.pause(AWAY);
        turns.wake(log);
      } else {
        LOG.error("the projection of the log {} cannot go on", log, e);
        EndedProjections.failed(client, name, e);
        turns.failed(log, e);
      }
    } finally {
      turns.giveBack(log);
    }
  }

  private static boolean isPassing(RuntimeException e) {
    return e instanceof VarveException
        ? AfterFailure.ofLogOrStore(e) != AfterFailure.STOP
        : e instanceof CheckpointStoreException && Causes.isPassing(e);
  }

  private void run(String log, Projection<T> projection) throws InterruptedException {
    // Starting it, also with nothing to do, is what finds a name that two logs share, or a restore.
    try (ProjectionRunner<T> runner = ProjectionRunner.start(client.log(log), projection)) {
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
        // Not while an event is being tried: its attempts would be counted from the start again.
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

  /**
   * Whether something that was asked for a parked source is still to be done; then waits a little.
   */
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
