package io.varve.client.projections;

import io.varve.client.DeadlineExceededException;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Schedules the lagging logs of a {@link LogsRunner} in turns. Thread-safe. */
final class LogScheduler {
  private static final class Log {
    long head;
    long applied;
    boolean woken;
    boolean taken;
    boolean inOtherCluster;
    boolean fenced;
    @Nullable RuntimeException failure;

    boolean needsTurn() {
      return failure == null && !inOtherCluster && (woken || head > applied);
    }
  }

  // Guarded by this.
  private final Map<String, Log> logs = new HashMap<>();
  private final Set<String> waiting = new LinkedHashSet<>();
  private int idleWorkers;
  private boolean closed;

  synchronized void moved(String name, long head, boolean inOtherCluster) {
    Log log = logs.computeIfAbsent(name, any -> new Log());
    // A lower head means that the log was restored, which its runner will detect.
    log.woken |= head < log.applied;
    log.head = head;
    if (log.inOtherCluster != inOtherCluster) {
      log.inOtherCluster = inOtherCluster;
      log.fenced = false;
      waiting.remove(name);
    }
    queue(name);
  }

  /** Records that a log's runner was fenced; true the first time since the log came or left. */
  synchronized boolean firstFence(String name) {
    Optional<Log> first = find(name).filter(log -> !log.fenced);
    first.ifPresent(log -> log.fenced = true);
    return first.isPresent();
  }

  /** Schedules a log even though its head has not moved. */
  synchronized void wake(String name) {
    find(name).ifPresent(log -> log.woken = true);
    queue(name);
  }

  synchronized void dropped(String name) {
    logs.remove(name);
    waiting.remove(name);
    notifyAll();
  }

  /** Marks a log as failed, so that it is no longer scheduled. */
  synchronized void failed(String name, RuntimeException why) {
    find(name).ifPresent(log -> log.failure = why);
    notifyAll();
  }

  synchronized void applied(String name, long position) {
    find(name).ifPresent(log -> log.applied = position);
    notifyAll();
  }

  /** Returns the target head of this turn and clears the wake-up flag. */
  synchronized long head(String name) {
    find(name).ifPresent(log -> log.woken = false);
    return find(name).map(log -> log.head).orElse(0L);
  }

  /** Blocks until a log is queued and takes the oldest; empty once closed. */
  synchronized Optional<String> take() throws InterruptedException {
    idleWorkers++;
    while (!closed && waiting.isEmpty()) {
      wait();
    }
    idleWorkers--;
    Optional<String> next = waiting.stream().findFirst().filter(any -> !closed);
    next.ifPresent(waiting::remove);
    next.flatMap(this::find).ifPresent(log -> log.taken = true);
    return next;
  }

  synchronized void giveBack(String name) {
    find(name).ifPresent(log -> log.taken = false);
    queue(name);
  }

  synchronized boolean othersWait() {
    return waiting.size() > idleWorkers;
  }

  /** Waits up to {@code time}; true if the log has new work and no other log needs the worker. */
  synchronized boolean movesSoon(String name, Duration time) throws InterruptedException {
    BooleanSupplier needed = () -> find(name).filter(Log::needsTurn).isPresent();
    waitFor(() -> othersWait() || needed.getAsBoolean(), time);
    return !othersWait() && needed.getAsBoolean();
  }

  synchronized void await(String name, long position, Duration deadline)
      throws InterruptedException {
    BooleanSupplier reached = () -> find(name).map(log -> log.applied).orElse(0L) >= position;
    waitFor(() -> reached.getAsBoolean() || failure(name).isPresent(), deadline);
    if (reached.getAsBoolean()) {
      return;
    }
    if (closed || failure(name).isPresent()) {
      throw new ProjectionException(
          "the projection of the log " + name + " has ended", failure(name).orElse(null));
    }
    throw new DeadlineExceededException(
        "the projection of the log "
            + name
            + " has not come to position "
            + position
            + " in "
            + deadline,
        null);
  }

  /** Sleeps for the given time, or until closed. */
  synchronized void pause(Duration time) throws InterruptedException {
    waitFor(() -> false, time);
  }

  synchronized boolean isClosed() {
    return closed;
  }

  /** Returns false if already closed. */
  synchronized boolean close() {
    boolean open = !closed;
    closed = true;
    notifyAll();
    return open;
  }

  private void queue(String name) {
    if (find(name).filter(log -> !log.taken && log.needsTurn()).isPresent()) {
      waiting.add(name);
    }
    notifyAll();
  }

  private Optional<Log> find(String name) {
    return Optional.ofNullable(logs.get(name));
  }

  private Optional<RuntimeException> failure(String name) {
    return find(name).map(log -> log.failure);
  }

  private void waitFor(BooleanSupplier condition, Duration time) throws InterruptedException {
    long end = System.nanoTime() + time.toNanos();
    while (!closed && !condition.getAsBoolean() && end - System.nanoTime() > 0) {
      TimeUnit.NANOSECONDS.timedWait(this, end - System.nanoTime());
    }
  }
}
