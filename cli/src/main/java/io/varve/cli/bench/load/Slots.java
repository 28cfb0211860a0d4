package io.varve.cli.bench.load;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntFunction;

/**
 * Drives a benchmark through slots, each with at most one operation in flight. In a closed loop,
 * the thread that receives a response issues the next operation. At a fixed rate, a pacer thread
 * issues each one when it is due and a slot is free.
 */
final class Slots {

  /** Backoff that avoids flooding an unavailable cluster. */
  private static final Duration PAUSE_AFTER_FAILURE = Duration.ofMillis(50);

  private static final Duration STOP_DEADLINE = Duration.ofSeconds(20);

  private final List<Slot> slots = new ArrayList<>();
  private final BlockingQueue<Slot> idle = new LinkedBlockingQueue<>();
  private final Timing timing;
  private volatile boolean stopped;

  interface Work {

    /** Issues the next operation; calls {@link Slot#done()} or {@link Slot#failed} afterwards. */
    void issue(Slot slot);
  }

  Slots(int slots, Timing timing, IntFunction<Work> work) {
    this.timing = timing;
    for (int i = 0; i < slots; i++) {
      this.slots.add(new Slot(work.apply(i)));
    }
  }

  /** Generates load during the warm-up and the measurement. */
  LoadResult run(Meter meter, Optional<Meter> deliveries) throws InterruptedException {
    Thread pacer = new Thread(this::pace, "varve-bench-pacer");
    try {
      slots.forEach(Slot::next);
      if (timing.rate() > 0) {
        pacer.start();
      }
      return meter.measure(timing, deliveries);
    } finally {
      stopped = true;
      pacer.interrupt();
      pacer.join();
      awaitAnswers();
    }
  }

  private void pace() {
    long start = System.nanoTime();
    try {
      for (long issued = 0; !stopped; issued++) {
        long due = start + (long) (issued * 1e9 / timing.rate());
        while (due - System.nanoTime() > 0 && !stopped) {
          LockSupport.parkNanos(due - System.nanoTime());
        }
        Slot slot = idle.take();
        slot.begunNanos = due;
        slot.work.issue(slot);
      }
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
    }
  }

  /** Waits for in-flight operations. Timeouts are ignored, since the measurement is over. */
  private void awaitAnswers() throws InterruptedException {
    long end = System.nanoTime() + STOP_DEADLINE.toNanos();
    for (int i = 0; i < slots.size(); i++) {
      var _ = idle.poll(end - System.nanoTime(), TimeUnit.NANOSECONDS);
    }
  }

  /** Issues operations one at a time. */
  final class Slot {
    private final Work work;

    /** Guarded by this: a response may arrive before the issuing call returns. */
    private boolean issuing;

    private boolean answered;

    private long begunNanos;

    private Slot(Work work) {
      this.work = work;
    }

    /** The {@link System#nanoTime()} from which the operation's latency is measured. */
    long begunNanos() {
      return begunNanos;
    }

    /** Whether the run has ended, so that retries should stop. */
    boolean isStopped() {
      return stopped;
    }

    /** Loops to avoid recursion when operations complete synchronously. */
    private void next() {
      boolean again;
      do {
        if (stopped || timing.rate() > 0) {
          idle.add(this);
          return;
        }
        synchronized (this) {
          issuing = true;
          answered = false;
        }
        begunNanos = System.nanoTime();
        work.issue(this);
        synchronized (this) {
          issuing = false;
          again = answered;
        }
      } while (again);
    }

    /** The operation is over. */
    void done() {
      synchronized (this) {
        if (issuing) {
          answered = true;
          return;
        }
      }
      next();
    }

    /** Runs a recovery action after the backoff. */
    void failed(Runnable then) {
      CompletableFuture.delayedExecutor(PAUSE_AFTER_FAILURE.toMillis(), TimeUnit.MILLISECONDS)
          .execute(then);
    }
  }
}
