package io.varve.client.internal.projections.time;

import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;

/** A runner's time, waits, threads and jitter, which a simulation overrides. Thread-safe. */
public class Clock {
  public static final Clock SYSTEM = new Clock();

  public long nanoTime() {
    return System.nanoTime();
  }

  /** Waits on a monitor that the caller holds; returns false if the time elapses first. */
  public boolean await(Object monitor, long nanos, BooleanSupplier condition)
      throws InterruptedException {
    long end = nanoTime() + nanos;
    for (long left = nanos; !condition.getAsBoolean(); left = end - nanoTime()) {
      if (left <= 0) {
        return false;
      }
      TimeUnit.NANOSECONDS.timedWait(monitor, left);
    }
    return true;
  }

  public void sleep(long nanos) throws InterruptedException {
    TimeUnit.NANOSECONDS.sleep(nanos);
  }

  public <V> V get(Future<V> future, long nanos)
      throws InterruptedException, ExecutionException, TimeoutException {
    return future.get(nanos, TimeUnit.NANOSECONDS);
  }

  /** Returns a daemon thread that has not started. */
  public Thread newThread(String name, Runnable task) {
    Thread thread = new Thread(task, name);
    thread.setDaemon(true);
    return thread;
  }

  /** Returns whether the thread has ended in time. */
  public boolean join(Thread thread, long nanos) throws InterruptedException {
    TimeUnit.NANOSECONDS.timedJoin(thread, nanos);
    return !thread.isAlive();
  }

  /** Returns a generator for the calling thread only. */
  public Random random() {
    return ThreadLocalRandom.current();
  }
}
