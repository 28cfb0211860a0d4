package io.varve.node.simulation;

import java.time.Duration;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.function.BooleanSupplier;

/** A simulated clock that advances only when no task is due. Not thread-safe. */
public final class VirtualTime {

  /** A scheduled task. */
  public static final class Task implements Comparable<Task> {
    private final long at;
    private final long number;
    private final Runnable work;
    private boolean cancelled;

    private Task(long at, long number, Runnable work) {
      this.at = at;
      this.number = number;
      this.work = work;
    }

    public void cancel() {
      cancelled = true;
    }

    @Override
    public int compareTo(Task other) {
      return at == other.at ? Long.compare(number, other.number) : Long.signum(at - other.at);
    }

    @Override
    public boolean equals(Object other) {
      return this == other;
    }

    @Override
    public int hashCode() {
      return Long.hashCode(number);
    }
  }

  private final Random random;
  private final PriorityQueue<Task> tasks = new PriorityQueue<>();
  private long now;
  private long number;

  /** Starts at a random time, sometimes just before overflow. */
  public VirtualTime(long seed) {
    this.random = new Random(seed);
    this.now =
        random.nextInt(4) == 0 ? Long.MAX_VALUE - random.nextInt(1 << 30) : random.nextLong();
  }

  /** Now, on a scale like that of {@link System#nanoTime()}. */
  public long nanoTime() {
    return now;
  }

  /** Returns the simulation's only source of randomness. */
  public Random random() {
    return random;
  }

  /** Schedules a task after a delay. Tasks due at the same time run in submission order. */
  public Task in(long nanos, Runnable work) {
    Task task = new Task(now + Math.max(0, nanos), number++, work);
    tasks.add(task);
    return task;
  }

  /** Advances the clock, running the tasks that become due. */
  public void pass(Duration duration) {
    runUntil(() -> false, duration);
  }

  /**
   * Lets time pass until a condition holds.
   *
   * @return whether it held within the limit
   */
  public boolean runUntil(BooleanSupplier condition, Duration limit) {
    long end = now + limit.toNanos();
    while (!condition.getAsBoolean()) {
      Task next = tasks.peek();
      if (next == null || next.at - end > 0) {
        now = end;
        return condition.getAsBoolean();
      }
      tasks.remove();
      if (!next.cancelled) {
        now = next.at;
        next.work.run();
      }
    }
    return true;
  }
}
