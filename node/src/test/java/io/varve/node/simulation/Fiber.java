package io.varve.node.simulation;

import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * Runs blocking code in a simulation. Its thread runs only between {@link #run} and the next {@link
 * #suspend}, so one thread runs at a time, and the order of those calls determines the result.
 */
public final class Fiber {

  /** Unwinds a fiber whose process has died. Simulated code must not catch it. */
  public static final class Killed extends Error {
    private static final long serialVersionUID = 1L;

    private Killed() {
      super("killed", null, false, false);
    }
  }

  private static final ExecutorService THREADS =
      Executors.newCachedThreadPool(task -> {
        Thread thread = new Thread(task, "simulated");
        thread.setDaemon(true);
        return thread;
      });

  private static final ThreadLocal<Fiber> CURRENT = new ThreadLocal<>();

  private final String name;
  private final Runnable work;
  private final Semaphore turn = new Semaphore(0);
  private final Semaphore back = new Semaphore(0);
  private boolean begun;
  private boolean over;
  private boolean killed;
  private @Nullable Throwable failure;

  /**
   * Creates a fiber that starts on the first {@link #run}.
   *
   * @param name the thread name, for logs
   */
  public Fiber(String name, Runnable work) {
    this.name = name;
    this.work = work;
  }

  /** The fiber whose code calls this. */
  public static Fiber current() {
    return CURRENT.get();
  }

  /** Whether it has ended. */
  public boolean isOver() {
    return over;
  }

  /**
   * Runs the fiber until it suspends or ends. Call this from the simulation's thread.
   *
   * @throws IllegalStateException if its code failed
   */
  public void run() {
    if (over) {
      return;
    }
    if (begun) {
      turn.release();
    } else {
      begun = true;
      THREADS.execute(this::begin);
    }
    back.acquireUninterruptibly();
    if (failure != null) {
      throw new IllegalStateException("simulated code failed", failure);
    }
  }

  private void begin() {
    CURRENT.set(this);
    Thread.currentThread().setName(name);
    try {
      work.run();
    } catch (Killed e) {
      // Expected when the process is killed.
    } catch (Throwable e) {
      failure = e;
    } finally {
      CURRENT.remove();
      over = true;
      back.release();
    }
  }

  /** Yields to the simulation until the next {@link #run}. Call this from the fiber itself. */
  public void suspend() {
    back.release();
    turn.acquireUninterruptibly();
    if (killed) {
      throw new Killed();
    }
  }

  /** Kills the fiber at its suspension point. */
  public void kill() {
    killed = true;
    if (begun) {
      run();
    } else {
      over = true;
    }
  }

  /** Returns the error that the calling fiber throws to end itself. */
  public static Killed die() {
    return new Killed();
  }
}
