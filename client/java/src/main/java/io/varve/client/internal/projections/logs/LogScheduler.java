package io.varve.client.internal.projections.logs;

import io.varve.client.LogDescription;
import io.varve.client.internal.projections.failures.Blockage;
import io.varve.client.internal.projections.partitions.Counters;
import io.varve.client.internal.projections.partitions.LocalProgress.Local;
import io.varve.client.internal.projections.partitions.StartupRetries;
import io.varve.client.internal.projections.partitions.Waiters;
import io.varve.client.internal.projections.time.Clock;
import io.varve.client.projections.Applied;
import io.varve.client.projections.LogsRunner;
import io.varve.client.projections.ParkedSource;
import io.varve.client.projections.ProjectionException;
import io.varve.client.projections.ProjectionMetrics;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the logs of a {@link LogsRunner}, and schedules the lagging ones in turns. Thread-safe.
 */
public final class LogScheduler {
  /**
   * A log's turn.
   *
   * @param goal a checkpoint at this position leaves nothing to do
   * @param expiredLease see {@link TrackedLog#expiredLease}
   * @param deferredAt the position of an event that was left to a newer instance, or 0. The turn
   *     ends at once unless that event is gone
   */
  public record Turn(
      String log,
      Optional<LogProjection<?>> opened,
      long goal,
      long expiredLease,
      long deferredAt) {}

  private final String runner;
  private final Clock clock;

  // Guarded by this.
  private final Map<String, TrackedLog> logs = new HashMap<>();
  private final Set<String> queued = new LinkedHashSet<>();

  /** The logs that another runner seems to be processing. Only a poll queues them again. */
  private final Set<String> deferred = new HashSet<>();

  /** The blocked logs that have given up their turns. */
  private final Set<String> backingOff = new HashSet<>();

  private final Map<String, Waiters> waiters = new HashMap<>();
  private boolean prefersAwaited;
  private int idleWorkers;
  private @Nullable RuntimeException ended;

  public LogScheduler(String runner, Clock clock) {
    this.runner = runner;
    this.clock = clock;
  }

  // ---- changes ----

  public synchronized void watched(LogDescription log) {
    logs.computeIfAbsent(log.name(), any -> new TrackedLog(clock)).watched(log);
    schedule(log.name());
  }

  /** Replaces the logs and their heads, once there is no watch. */
  synchronized void listed(List<LogDescription> all) {
    logs.keySet().retainAll(all.stream().map(LogDescription::name).collect(Collectors.toSet()));
    all.forEach(this::watched);
  }

  void dropped(String name) {
    failed(name, new ProjectionException("the log was dropped"));
    synchronized (this) {
      logs.remove(name);
      deferred.remove(name);
    }
  }

  /** Stops scheduling a log. */
  public void failed(String name, RuntimeException why) {
    change(name, log -> log.fail(why));
  }

  void resume(String name) {
    change(name, log -> log.failure = null);
  }

  /** Schedules a log even though its head has not moved. */
  void wake(String name) {
    change(name, log -> log.woken = true);
  }

  /** Sets what a turn has opened; empty makes the next turn open the log again. */
  void opened(String name, Optional<LogProjection<?>> opened) {
    change(
        name,
        log -> {
          log.opened = opened;
          log.shared |= log.isPolled();
        });
  }

  public void progressed(String name, Local state) {
    change(
        name,
        log -> {
          log.update(state);
          log.claimed = true;
        });
  }

  synchronized StartupRetries retries(String name) {
    return find(name).map(log -> log.retries).orElseGet(StartupRetries::new);
  }

  synchronized long head(String name) {
    return find(name).map(log -> log.head).orElse(0L);
  }

  /** Records a poll's result, unless a turn has learned more since {@code readNanos}. */
  void polled(
      String name, LogProjection<?> opened, Optional<JdbcLogs.Stored> found, long readNanos) {
    change(
        name,
        log -> {
          if (!log.inTurn
              && log.opened.equals(Optional.of(opened))
              && readNanos - log.state.verifiedNanos() >= 0) {
            log.polled(found, readNanos);
            if (log.needsTurn() && log.isLeasedToOther(runner)) {
              deferred.add(name);
            } else {
              deferred.remove(name);
            }
          }
        });
  }

  synchronized void defer(String name) {
    deferred.add(name);
  }

  /** Records that a log's turn was fenced; true the first time since the log came or left. */
  synchronized boolean firstFence(String name) {
    Optional<TrackedLog> first = find(name).filter(log -> !log.fenced);
    first.ifPresent(log -> log.fenced = true);
    return first.isPresent();
  }

  private void change(String name, Consumer<TrackedLog> change) {
    synchronized (this) {
      find(name).ifPresent(change);
      schedule(name);
    }
    completeWaiters(name);
  }

  private void schedule(String name) {
    if (find(name).filter(log -> !log.isPolled()).isPresent()) {
      deferred.remove(name);
    }
    if (find(name).filter(TrackedLog::needsTurn).isEmpty() || deferred.contains(name)) {
      queued.remove(name);
    } else if (queued.add(name)) {
      notifyAll();
    }
  }

  private Optional<TrackedLog> find(String name) {
    return Optional.ofNullable(logs.get(name));
  }

  // ---- turns ----

  /** Blocks until a log is queued and takes the oldest or an awaited one; empty once ended. */
  public synchronized Optional<Turn> take() throws InterruptedException {
    idleWorkers++;
    clock.await(this, Long.MAX_VALUE, () -> ended != null || !queued.isEmpty());
    idleWorkers--;
    if (ended != null) {
      return Optional.empty();
    }
    // Only every other turn, so that constant waits starve no log.
    prefersAwaited = !prefersAwaited;
    String name =
        (prefersAwaited && isAwaited() ? queued.stream() : Stream.<String>empty())
            .filter(waiters::containsKey)
            .findFirst()
            .orElseGet(queued.iterator()::next);
    queued.remove(name);
    TrackedLog log = logs.get(name);
    long goal = log.hasParkedWork() || log.isHeldByParked() ? Long.MAX_VALUE : log.head;
    log.woken = false;
    log.inTurn = true;
    return Optional.of(new Turn(name, log.opened, goal, log.expiredLease(), log.takeDeferral()));
  }

  public void endTurn(String name) {
    change(
        name,
        log -> {
          log.endTurn();
          if (log.blockage.isPresent()) {
            backingOff.add(name);
          }
        });
  }

  /** Queues the blocked logs whose backoff has ended. */
  synchronized void retryBlocked() {
    backingOff.forEach(this::schedule);
    backingOff.removeIf(name -> blockage(name).isEmpty());
  }

  public synchronized boolean othersWait() {
    return queued.size() > idleWorkers;
  }

  /** The logs whose checkpoints should be read: all, or those that are deferred or awaited. */
  synchronized Map<String, LogProjection<?>> toPoll(boolean all) {
    waiters.values().removeIf(Waiters::prune);
    Map<String, LogProjection<?>> due = new HashMap<>();
    (all ? logs.keySet().stream() : Stream.concat(deferred.stream(), waiters.keySet().stream()))
        .forEach(name ->
            find(name)
                .filter(log -> log.isPolled() && !log.inTurn)
                .flatMap(log -> log.opened)
                .ifPresent(opened -> due.put(name, opened)));
    return due;
  }

  // ---- waiting ----

  public CompletableFuture<Applied> await(String name, long position) {
    CompletableFuture<Applied> future;
    synchronized (this) {
      future = waiters.computeIfAbsent(name, any -> new Waiters(highest -> {})).add(position);
    }
    // Polls may be stuck on another log's database.
    change(name, log -> log.woken |= !log.isFresh());
    return future;
  }

  synchronized boolean isAwaited() {
    return !waiters.isEmpty();
  }

  /** Completes futures outside the lock, since that runs the callers' code. */
  private void completeWaiters(String name) {
    Waiters waiting;
    Optional<Local> state;
    RuntimeException failure;
    synchronized (this) {
      waiting = waiters.get(name);
      if (waiting == null) {
        return;
      }
      state = find(name).filter(TrackedLog::isFresh).map(log -> log.state);
      failure = find(name).map(log -> log.failure).orElse(ended);
      if (failure != null) {
        waiters.remove(name);
      }
    }
    waiting.reached(
        state.map(Local::position).orElse(0L), state.map(Local::parked).orElse(List.of()));
    if (failure != null) {
      waiting.fail(
          new ProjectionException(
              "the projection of the log " + name + " has ended: " + failure.getMessage(),
              failure));
    }
  }

  // ---- reporting ----

  public synchronized Map<String, List<ParkedSource>> parked() {
    Map<String, List<ParkedSource>> parked = new TreeMap<>();
    logs.forEach((name, log) -> parked.put(name, log.state.parked()));
    parked.values().removeIf(List::isEmpty);
    return parked;
  }

  public synchronized Optional<Blockage> blockage(String name) {
    return find(name).filter(log -> ended == null).flatMap(log -> log.blockage);
  }

  public synchronized Map<String, Throwable> blockedBy() {
    Map<String, Throwable> causes = new TreeMap<>();
    logs.keySet().forEach(name -> blockage(name).ifPresent(at -> causes.put(name, at.cause())));
    return causes;
  }

  public synchronized ProjectionMetrics metrics(Counters counters) {
    return sum(logs.values().stream(), counters);
  }

  public synchronized ProjectionMetrics metrics(String name, Counters counters) {
    return sum(find(name).stream(), counters);
  }

  private static ProjectionMetrics sum(Stream<TrackedLog> all, Counters counters) {
    List<TrackedLog> here = all.filter(log -> !log.inOtherCluster).toList();
    long position = here.stream().mapToLong(log -> log.state.position()).sum();
    long head = here.stream().mapToLong(log -> Math.max(log.head, log.state.position())).sum();
    return counters.with(
        here.stream().mapToInt(log -> log.state.parked().size()).sum(),
        (int) here.stream().filter(log -> log.blockage.isPresent()).count(),
        (int) here.stream().filter(log -> log.inTurn).count(),
        position,
        head);
  }

  /** Hands out no more turns, and fails the waiters. */
  void end(RuntimeException why) {
    List<String> awaited;
    synchronized (this) {
      ended = why;
      awaited = List.copyOf(waiters.keySet());
      notifyAll();
    }
    awaited.forEach(this::completeWaiters);
  }
}
