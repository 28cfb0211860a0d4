package io.varve.node.groups;

import com.google.common.util.concurrent.Uninterruptibles;
import io.grpc.StatusRuntimeException;
import io.varve.node.leader.LeaderContext;
import io.varve.node.scheduling.Time;
import io.varve.node.wire.ErrorException;
import io.varve.node.wire.Errors;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorCode;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs a {@link Coordinator}'s rounds, and submitted tasks between them. Thread-safe. */
final class GroupThread implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(GroupThread.class);

  private static final Error STOPS =
      Errors.of(ErrorCode.ERROR_CODE_UNAVAILABLE, "this node is shutting down");

  /** After a round without tasks, the thread pauses for this multiple of its duration. */
  private static final int IDLE_PAUSE_FACTOR = 3;

  private static final long MAX_IDLE_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private record Task(Runnable work, Consumer<Error> failed) {}

  private final LeaderContext leader;
  private final Coordinator coordinator;
  private final Thread thread = new Thread(this::run, "varve-groups");

  /** Bounded by each call's flow-control window. */
  private final Queue<Task> tasks = new ConcurrentLinkedQueue<>();

  private volatile boolean hasGroups;
  private volatile boolean woken;
  private volatile boolean closed;

  GroupThread(LeaderContext leader, Coordinator coordinator) {
    this.leader = leader;
    this.coordinator = coordinator;
    thread.setDaemon(true);
  }

  void start() {
    thread.start();
  }

  /** Runs {@code work} before the next round, or passes an error to {@code failed}. */
  void submit(Runnable work, Consumer<Error> failed) {
    tasks.add(new Task(work, failed));
    if (closed) {
      refuseTasks();
    }
    LockSupport.unpark(thread);
  }

  /** Requests a round because a log may have changed or a consumer is ready. Never blocks. */
  void wake() {
    if (hasGroups && !woken) {
      woken = true;
      LockSupport.unpark(thread);
    }
  }

  private void run() {
    while (!closed) {
      woken = false;
      long began = Time.SYSTEM.nanoTime();
      boolean hadTasks = runTasks();
      long rest = round();
      hasGroups = !coordinator.running().isEmpty();
      if (rest > 0 && tasks.isEmpty()) {
        if (coordinator.takeHasWritten()) {
          leader.announceCommit();
        }
        long looking =
            hadTasks
                ? 0
                : Math.min(
                    MAX_IDLE_PAUSE_NANOS, (Time.SYSTEM.nanoTime() - began) * IDLE_PAUSE_FACTOR);
        rest(Math.min(rest, looking), rest);
      }
    }
    coordinator.reset(STOPS);
  }

  /**
   * Waits for a task, up to {@code longestNanos}. A wake-up cuts the wait to {@code shortestNanos}.
   */
  private void rest(long shortestNanos, long longestNanos) {
    long began = Time.SYSTEM.nanoTime();
    while (tasks.isEmpty() && !closed) {
      long left = (woken ? shortestNanos : longestNanos) - (Time.SYSTEM.nanoTime() - began);
      if (left <= 0) {
        return;
      }
      LockSupport.parkNanos(left);
    }
  }

  private boolean runTasks() {
    // Run only the tasks already queued, or new ones could starve the round.
    int count = tasks.size();
    for (int i = 0; i < count; i++) {
      Task task = tasks.poll();
      try {
        if (task != null) {
          task.work().run();
        }
      } catch (ErrorException refused) {
        task.failed().accept(refused.error());
      } catch (RuntimeException e) {
        task.failed().accept(reset(e));
      }
    }
    return count > 0;
  }

  private long round() {
    try {
      return coordinator.round();
    } catch (RuntimeException e) {
      var _ = reset(e);
      return Coordinator.LONGEST_REST_NANOS;
    }
  }

  private Error reset(RuntimeException failure) {
    LOG.debug("resetting all consumer groups after a failure", failure);
    Error error =
        failure instanceof StatusRuntimeException status
            ? Errors.of(
                ErrorCode.ERROR_CODE_UNAVAILABLE,
                String.valueOf(status.getStatus().getDescription()))
            : Errors.of(failure);
    // The error may concern only one group; the others' consumers just need to rejoin.
    coordinator.reset(Errors.of(ErrorCode.ERROR_CODE_UNAVAILABLE, error.getMessage()));
    return error;
  }

  private void refuseTasks() {
    for (Task task = tasks.poll(); task != null; task = tasks.poll()) {
      task.failed().accept(STOPS);
    }
  }

  @Override
  public void close() {
    closed = true;
    thread.interrupt();
    Uninterruptibles.joinUninterruptibly(thread, 10, TimeUnit.SECONDS);
    refuseTasks();
  }
}
