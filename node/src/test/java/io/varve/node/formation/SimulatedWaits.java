package io.varve.node.formation;

import io.varve.node.membership.Waits;
import io.varve.node.simulation.Fiber;
import io.varve.node.simulation.VirtualTime;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Schedules the threads of one process in virtual time, one at a time. */
final class SimulatedWaits implements Waits {

  /** A suspended fiber. It resumes once, on the first wake-up or timeout. */
  private final class Waiting {
    final Fiber fiber = Fiber.current();
    VirtualTime.@Nullable Task timer;
    boolean over;

    void end() {
      if (!over) {
        over = true;
        if (timer != null) {
          timer.cancel();
        }
        run(fiber);
      }
    }
  }

  private final String process;
  private final VirtualTime time;
  private final BooleanSupplier holdsLock;
  private final Set<Fiber> fibers = new LinkedHashSet<>();

  /** The fiber that is suspended while holding the process's lock. */
  private @Nullable Fiber holder;

  private final Deque<Fiber> behindHolder = new ArrayDeque<>();
  private @Nullable Waiting pausing;
  private boolean woken;
  private boolean killed;

  /**
   * Creates the scheduler of one process.
   *
   * @param process the process's name
   * @param holdsLock whether the calling thread holds the process's lock. While the holder is
   *     suspended, no other thread runs, because it would really block on the lock
   */
  SimulatedWaits(String process, VirtualTime time, BooleanSupplier holdsLock) {
    this.process = process;
    this.time = time;
    this.holdsLock = holdsLock;
  }

  /** Starts a thread. */
  void begin(Runnable work) {
    Fiber fiber = new Fiber(process, work);
    fibers.add(fiber);
    time.in(0, () -> run(fiber));
  }

  private void run(Fiber fiber) {
    if (killed) {
      return;
    }
    if (holder != null && holder != fiber) {
      behindHolder.add(fiber);
      return;
    }
    holder = null;
    fiber.run();
    if (fiber.isOver()) {
      fibers.remove(fiber);
    }
    while (holder == null && !behindHolder.isEmpty()) {
      run(behindHolder.remove());
    }
  }

  /** Whether a suspended thread holds the process's lock. */
  boolean isLocked() {
    return holder != null;
  }

  /** Kills all suspended threads. Must not be called by one of them. */
  void kill() {
    killed = true;
    List.copyOf(fibers).forEach(Fiber::kill);
  }

  private void suspend(Waiting waiting, long nanos) {
    if (killed) {
      throw Fiber.die();
    }
    waiting.timer = time.in(nanos, waiting::end);
    if (holdsLock.getAsBoolean()) {
      holder = waiting.fiber;
    }
    waiting.fiber.suspend();
  }

  @Override
  public void pause(long millis) {
    if (!woken) {
      Waiting waiting = new Waiting();
      pausing = waiting;
      suspend(waiting, TimeUnit.MILLISECONDS.toNanos(millis));
      pausing = null;
    }
    woken = false;
  }

  @Override
  public void sleep(long millis) {
    suspend(new Waiting(), TimeUnit.MILLISECONDS.toNanos(millis));
  }

  @Override
  public void wake() {
    woken = true;
    Waiting now = pausing;
    if (now != null) {
      time.in(0, now::end);
    }
  }

  @Override
  public <T> T await(CompletableFuture<T> result, Duration timeout)
      throws InterruptedException, ExecutionException, TimeoutException {
    if (!result.isDone()) {
      Waiting waiting = new Waiting();
      var _ = result.whenComplete((answer, failure) -> time.in(0, waiting::end));
      suspend(waiting, timeout.toNanos());
    }
    if (!result.isDone()) {
      throw new TimeoutException();
    }
    return result.get();
  }
}
