package io.varve.cli.bench.load;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;

/** Records a benchmark's counts and latencies. Thread-safe. */
final class Meter {

  /** Longer latencies count as this. */
  private static final long MAX_LATENCY_MICROS = TimeUnit.SECONDS.toMicros(60);

  private final Recorder latencies = new Recorder(MAX_LATENCY_MICROS, 3);
  private final LongAdder operations = new LongAdder();
  private final LongAdder events = new LongAdder();
  private final LongAdder conflicts = new LongAdder();
  private final LongAdder errors = new LongAdder();

  /** Records a successful operation that began at the given {@link System#nanoTime()}. */
  void succeeded(long begunNanos) {
    took(TimeUnit.NANOSECONDS.toMicros(System.nanoTime() - begunNanos));
  }

  /** Records a successful operation. A negative latency, caused by clock skew, counts as 0. */
  void took(long micros) {
    latencies.recordValue(Math.max(0, Math.min(micros, MAX_LATENCY_MICROS)));
    operations.increment();
  }

  /** Counts events written or received. */
  void events(long count) {
    events.add(count);
  }

  void conflict() {
    conflicts.increment();
  }

  void error() {
    errors.increment();
  }

  /** Waits for the warm-up, then measures operations and deliveries over the same interval. */
  LoadResult measure(Timing timing, Optional<Meter> deliveries) throws InterruptedException {
    List<Measurement> warmUp = new ArrayList<>();
    TimeUnit.NANOSECONDS.sleep(timing.warmup().orElse(Duration.ZERO).toNanos());
    while (timing.warmup().isEmpty() && !WarmUp.isOver(warmUp)) {
      Window second = begin();
      TimeUnit.SECONDS.sleep(1);
      warmUp.add(second.end());
    }
    Window window = begin();
    Optional<Window> delivering = deliveries.map(Meter::begin);
    TimeUnit.NANOSECONDS.sleep(timing.measured().toNanos());
    return new LoadResult(window.end(), delivering.map(Window::end), List.copyOf(warmUp));
  }

  /** Opens a window; only one may be open at a time. */
  private Window begin() {
    return new Window();
  }

  /** A measurement interval. */
  private final class Window {
    private final Histogram before = latencies.getIntervalHistogram();
    private final long operationsBefore = operations.sum();
    private final long eventsBefore = events.sum();
    private final long conflictsBefore = conflicts.sum();
    private final long errorsBefore = errors.sum();
    private final long begun = System.nanoTime();

    private Window() {}

    /** To be called once. */
    Measurement end() {
      double seconds = (System.nanoTime() - begun) / 1e9;
      double operationsPerSecond = (operations.sum() - operationsBefore) / seconds;
      double eventsPerSecond = (events.sum() - eventsBefore) / seconds;
      Histogram histogram = latencies.getIntervalHistogram(before);
      return new Measurement(
          operationsPerSecond,
          eventsPerSecond,
          histogram.getValueAtPercentile(50),
          histogram.getValueAtPercentile(99),
          histogram.getValueAtPercentile(99.9),
          histogram.getMaxValue(),
          errors.sum() - errorsBefore,
          conflicts.sum() - conflictsBefore);
    }
  }
}
