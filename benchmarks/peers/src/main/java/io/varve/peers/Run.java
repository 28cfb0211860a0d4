package io.varve.peers;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;
import org.jspecify.annotations.Nullable;

/** One measurement in a closed loop: a slot starts its next operation when its last is answered. */
final class Run {
  /** The time for the load to build up, which is not measured. */
  private static final Duration RAMP = Duration.ofMillis(300);

  private static final int DRAIN_LIMIT_SECONDS = 60;

  private final Workload workload;
  private final int inFlight;
  private final CountDownLatch activeSlots;
  private final Recorder micros = new Recorder(3);
  private final AtomicInteger errors = new AtomicInteger();
  private final LongAdder operations = new LongAdder();
  private volatile boolean over;

  Run(Workload workload, int inFlight) {
    this.workload = workload;
    this.inFlight = inFlight;
    this.activeSlots = new CountDownLatch(inFlight);
  }

  /**
   * Returns a line of JSON, with the field names of {@code varve bench --json}. Its {@code
   * operations} include the ramp and the drain.
   */
  String measure(Duration duration) throws InterruptedException {
    workload.prepare();
    for (int slot = 0; slot < inFlight; slot++) {
      start(slot);
    }
    Thread.sleep(RAMP.toMillis());
    micros.reset();
    long began = System.nanoTime();
    Thread.sleep(duration.toMillis());
    Histogram measured = micros.getIntervalHistogram();
    double seconds = (System.nanoTime() - began) / 1e9;
    drain();
    return String.format(
        Locale.ROOT,
        "{\"in_flight\":%d,\"ops_per_s\":%.1f,\"p50_us\":%d,\"p99_us\":%d,\"errors\":%d,"
            + "\"operations\":%d}",
        inFlight,
        measured.getTotalCount() / seconds,
        measured.getValueAtPercentile(50),
        measured.getValueAtPercentile(99),
        errors.get(),
        operations.sum());
  }

  private void start(int slot) {
    long began = System.nanoTime();
    operations.increment();
    try {
      workload.start(slot, failure -> answered(slot, began, failure));
    } catch (RuntimeException failure) {
      failed(failure);
    }
  }

  private void answered(int slot, long began, @Nullable Throwable failure) {
    if (failure != null) {
      failed(failure);
    } else if (over) {
      activeSlots.countDown();
    } else {
      micros.recordValue(NANOSECONDS.toMicros(System.nanoTime() - began));
      start(slot);
    }
  }

  /** Stops the slot: one error invalidates the run, and a synchronous failure would recurse. */
  private void failed(Throwable failure) {
    if (errors.getAndIncrement() == 0) {
      System.err.println("an operation failed: " + failure);
    }
    activeSlots.countDown();
  }

  private void drain() throws InterruptedException {
    over = true;
    if (!activeSlots.await(DRAIN_LIMIT_SECONDS, SECONDS)) {
      throw new IllegalStateException(
          activeSlots.getCount()
              + " operations got no answer within "
              + DRAIN_LIMIT_SECONDS
              + " s");
    }
  }
}
