package io.varve.node.scrub;

import io.varve.node.scheduling.Job;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;

/** Limits the read rate of one job. */
final class Throttle implements LongConsumer {

  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

  private final Job job;
  private final long bytesPerSecond;
  private final BooleanSupplier mayRead;
  private final AtomicLong bytes = new AtomicLong();
  private long freeNanos;

  /** Creates a throttle for a job, which pauses while {@code mayRead} is false. */
  Throttle(Job job, long bytesPerSecond, BooleanSupplier mayRead) {
    this.job = job;
    this.bytesPerSecond = bytesPerSecond;
    this.mayRead = mayRead;
    this.freeNanos = job.nanoTime();
  }

  /** Counts bytes that were read, and {@linkplain Job#sleep sleeps} until more may be read. */
  @Override
  public void accept(long read) {
    bytes.addAndGet(read);
    long took = Math.round(1e9 * read / bytesPerSecond);
    // Idle time earns no credit.
    freeNanos = Math.max(freeNanos, job.nanoTime() - took) + took;
    job.sleep(Duration.ofNanos(freeNanos - job.nanoTime()));
    while (!mayRead.getAsBoolean()) {
      job.sleep(POLL_INTERVAL);
    }
  }

  /** The total of bytes read. */
  long bytes() {
    return bytes.get();
  }
}
