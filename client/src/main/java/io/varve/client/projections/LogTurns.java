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

/** Which logs of a {@link LogsRunner} are behind, and whose turn it is. Thread-safe. */
final class LogTurns {
  private static final class Log {
    long head;
    long applied;
    boolean woken;
    boolean taken;
    @Nullable RuntimeException failure;

    boolean needsTurn() {
      return failure == null && (woken || head > applied);
    }
  }

  // Guarded by this.
  private final Map<String, Log> logs = new HashMap<>();
  private final Set<String> waiting = new LinkedHashSet<>();
  private int idleWorkers;
  private boolean closed;

  synchronized void moved(String name, long head) {
    Log log = logs.computeIfAbsent(name, any -> new Log());
    // A head that goes back is of a restored log, which its runner finds out.
    log.woken |= head < log.applied;
    log.head = head;
    queue(name);
  }

  /** Gives a log a turn though it has not moved. */
  synchronized void wake(String name) {
    find(name).ifPresent(log -> log.woken = true);
    queue(name);
  }

  synchronized void dropped(String name) {
    logs.remove(name);
    waiting.remove(name);
    notifyAll();
  }

  /** It gets no further turn. */
  synchronized void failed(String name, RuntimeException why) {
    find(name).ifPresent(log -> log.failure = why);
    notifyAll();
  }

  synchronized void applied(String name, long position) {
    find(name).ifPresent(log -> log.applied = position);
    notifyAll();
  }

  /** The head to get to in this turn. */
  synchronized long head(String name) {
    find(name).ifPresent(log -> log.woken = false);
    return find(name).map(log -> log.head).orElse(0L);
  }

  /** Waits for the log that has waited longest; empty = closed. */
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

  /** Whether a log needs its runner again within a time, and before another log needs the place. */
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

  /** Waits, but not beyond the close. */
  synchronized void pause(Duration time) throws InterruptedException {
    waitFor(() -> false, time);
  }

  synchronized boolean isClosed() {
    return closed;
  }

  /** Returns whether it was open. */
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
