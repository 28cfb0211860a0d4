package io.varve.node.scheduling;

import io.varve.testing.Eventually;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;

/** Virtual time for one job. It passes only while that job sleeps, so tests are deterministic. */
public final class ManualClock implements Time, InstantSource {

  private static final Instant START = Instant.parse("2030-01-01T00:00:00Z");

  private record Sleeper(Thread thread, long deadline) {}

  private volatile long now;
  private long limit;
  private volatile Optional<Sleeper> sleeper = Optional.empty();

  @Override
  public long nanoTime() {
    return now;
  }

  @Override
  public Instant instant() {
    return START.plusNanos(now);
  }

  @Override
  public void parkUntil(long deadline) {
    synchronized (this) {
      if (deadline <= limit) {
        now = deadline;
        return;
      }
      sleeper = Optional.of(new Sleeper(Thread.currentThread(), deadline));
    }
    LockSupport.park();
  }

  /** Lets time pass, and returns when the job has done all that is due. */
  public void advance(Duration time) {
    long target = now + time.toNanos();
    synchronized (this) {
      limit = target;
      sleeper.ifPresent(job -> LockSupport.unpark(job.thread()));
    }
    Eventually.holds(
        "the job to sleep", () -> sleeper.filter(job -> job.deadline() > target).isPresent());
    now = target;
  }
}
