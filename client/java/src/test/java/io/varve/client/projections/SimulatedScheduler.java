package io.varve.client.projections;

import io.varve.client.internal.projections.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;

/**
 * Runs real threads one at a time, in simulated time and in a seeded order. A thread runs until it
 * waits on its {@link ProcessClock}. The thread that creates the scheduler takes part too.
 */
final class SimulatedScheduler {
  static final long FOREVER = Long.MAX_VALUE / 2;

  private record Waiter(
      Thread thread,
      ProcessClock clock,
      Object monitor,
      long deadline,
      BooleanSupplier condition) {}

  private final Random random;
  private final List<Waiter> waiters = new ArrayList<>();
  private final Set<Thread> threads = new HashSet<>();
  private final List<Throwable> uncaught = new ArrayList<>();
  private volatile Thread running = Thread.currentThread();
  private long now;

  SimulatedScheduler(Random random) {
    this.random = random;
  }

  /** Whether all threads that the processes have created have ended. */
  boolean isIdle() {
    return threads.isEmpty();
  }

  Duration elapsed() {
    return Duration.ofNanos(now);
  }

  List<Throwable> uncaught() {
    return uncaught;
  }

  ProcessClock newProcess() {
    return new ProcessClock();
  }

  private long dueTime(Waiter waiter) {
    return Math.max(
        waiter.clock.pausedUntil, waiter.condition.getAsBoolean() ? now : waiter.deadline);
  }

  private void resumeNext() {
    Collections.shuffle(waiters, random);
    Waiter next = Collections.min(waiters, Comparator.comparingLong(this::dueTime));
    now = Math.max(now, dueTime(next));
    waiters.remove(next);
    synchronized (next.monitor) {
      running = next.thread;
      next.monitor.notifyAll();
    }
  }

  /** Waits on the caller's own monitor, since other threads need to lock it meanwhile. */
  private void suspend(Object monitor) {
    synchronized (monitor) {
      while (!running.equals(Thread.currentThread())) {
        try {
          monitor.wait();
        } catch (InterruptedException e) {
          throw new AssertionError("interrupts are not simulated", e);
        }
      }
    }
  }

  /** The clock of one process. Like {@link System#nanoTime}, it has an arbitrary origin. */
  final class ProcessClock extends Clock {
    private final long origin = random.nextLong();
    private long pausedUntil;

    /** Stops all threads of the process for a time; 0 resumes them. */
    void pause(long nanos) {
      pausedUntil = now + nanos;
    }

    boolean await(long nanos, BooleanSupplier condition) {
      return await(new Object(), nanos, condition);
    }

    @Override
    public boolean await(Object monitor, long nanos, BooleanSupplier condition) {
      if (nanos > 0 && !condition.getAsBoolean()) {
        long deadline = now + Math.min(nanos, FOREVER);
        waiters.add(new Waiter(Thread.currentThread(), this, monitor, deadline, condition));
        resumeNext();
        suspend(monitor);
      }
      return condition.getAsBoolean();
    }

    @Override
    public long nanoTime() {
      return origin + now;
    }

    @Override
    public void sleep(long nanos) {
      await(nanos, () -> false);
    }

    @Override
    public <V> V get(Future<V> future, long nanos)
        throws InterruptedException, ExecutionException, TimeoutException {
      await(nanos, future::isDone);
      return super.get(future, 0);
    }

    @Override
    public Thread newThread(String name, Runnable task) {
      Object monitor = new Object();
      Thread thread =
          super.newThread(
              name,
              () -> {
                suspend(monitor);
                try {
                  task.run();
                } catch (RuntimeException | Error e) {
                  uncaught.add(e);
                }
                threads.remove(Thread.currentThread());
                resumeNext();
              });
      waiters.add(new Waiter(thread, this, monitor, FOREVER, thread::isAlive));
      threads.add(thread);
      return thread;
    }

    @Override
    public boolean join(Thread thread, long nanos) {
      return await(nanos, () -> !threads.contains(thread));
    }

    @Override
    public Random random() {
      return random;
    }
  }
}
