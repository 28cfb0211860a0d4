package io.varve.client.internal.append;

import io.varve.client.ClientClosedException;
import io.varve.client.InvalidArgumentException;
import io.varve.client.OverloadedException;
import io.varve.client.VarveException;
import io.varve.client.internal.transport.Completions;
import io.varve.client.internal.transport.TaskThread;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Passes appends from callers' threads to the append thread, batching those that arrive while it is
 * busy. Thread-safe.
 */
final class AppendIntake {

  /** A larger request would break the connection instead of being refused by the log's limits. */
  private static final int MAX_APPEND_BYTES = 12 << 20;

  private final OpenAppends openAppends;
  private final Completions completions;
  private final TaskThread thread;
  private final Runnable take;
  private final Queue<AppendOp> arrivals = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean active = new AtomicBoolean();

  /**
   * An empty intake.
   *
   * @param take runs on the append thread after appends have arrived, and must {@link #poll} all
   */
  AppendIntake(OpenAppends openAppends, Completions completions, TaskThread thread, Runnable take) {
    this.openAppends = openAppends;
    this.completions = completions;
    this.thread = thread;
    this.take =
        () -> {
          active.set(false);
          take.run();
        };
  }

  /** Queues an append, or fails it if it is too large or the client has too many. */
  void add(AppendOp op) {
    if (op.size() > MAX_APPEND_BYTES) {
      refuse(
          op,
          new InvalidArgumentException(
              "the append is "
                  + op.size()
                  + " bytes encoded, more than the maximum that a node accepts: "
                  + MAX_APPEND_BYTES,
              "append.events"));
      return;
    }
    Optional<OverloadedException> noRoom = openAppends.add(op.size());
    if (noRoom.isPresent()) {
      refuse(op, noRoom.get());
      return;
    }
    arrivals.add(op);
    wake();
  }

  private void refuse(AppendOp op, VarveException reason) {
    op.open = false;
    completions.fail(op, reason);
  }

  @Nullable AppendOp poll() {
    return arrivals.poll();
  }

  /** Schedules a drain on the append thread, unless one is pending. */
  void wake() {
    // Read before the CAS, so that most callers avoid writing to a contended cache line.
    if (!active.get() && active.compareAndSet(false, true) && !thread.execute(take)) {
      failArrivals();
    }
  }

  /** Fails the queued appends after the client has closed and its thread is gone. */
  private void failArrivals() {
    AppendOp op;
    while ((op = arrivals.poll()) != null) {
      completions.fail(op, new ClientClosedException("the client is closed"));
    }
    active.set(false);
  }
}
