package io.varve.cli.command;

import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * A progress bar with rate and remaining time. Without a terminal, or with JSON output, it is
 * silent unless {@link #alsoInLogs} was called. Not thread-safe.
 */
public final class ProgressBar {
  private static final long REDRAW_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
  private static final long LINE_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final int WIDTH = 24;

  /** Rates measured over less time are too noisy for an estimate. */
  private static final double SETTLED_SECONDS = 1;

  private final Output output;
  private final String unit;
  private final LongSupplier nanos;
  private final boolean shown;
  private final long begin;
  private long last;
  private boolean logged;
  private double from = Double.NaN;

  /** Starts timing, with events as the unit. */
  public ProgressBar(Output output) {
    this(output, "events");
  }

  /** Starts timing. */
  public ProgressBar(Output output, String unit) {
    this(output, unit, System::nanoTime);
  }

  ProgressBar(Output output, String unit, LongSupplier nanos) {
    this.output = output;
    this.unit = unit;
    this.nanos = nanos;
    this.shown = output.console().terminal() && !output.json();
    this.begin = nanos.getAsLong();
    this.last = begin;
  }

  /** Prints a line to standard error every ten seconds if no bar is shown. */
  public ProgressBar alsoInLogs() {
    logged = true;
    return this;
  }

  /** Returns the elapsed time. */
  public double seconds() {
    return (nanos.getAsLong() - begin) / 1e9;
  }

  /** Returns the average count per second. */
  public long rate(long count) {
    return Math.round(count / Math.max(1e-9, seconds()));
  }

  /**
   * Updates the display if a redraw is due.
   *
   * @param count units processed in this run
   * @param done completed fraction, 0 to 1; NaN = unknown total
   */
  public void show(long count, double done) {
    if (Double.isNaN(from)) {
      from = done;
    }
    if (!(shown || logged) || nanos.getAsLong() - last < (shown ? REDRAW_NANOS : LINE_NANOS)) {
      return;
    }
    last = nanos.getAsLong();
    output
        .console()
        .err()
        .print(shown ? "\r" + text(count, done) + "\u001b[K" : text(count, done) + "\n");
    output.console().err().flush();
  }

  /**
   * Returns a callback that adds up byte counts and shows progress toward {@code bytes}, in MiB.
   */
  public LongConsumer ofBytes(long bytes) {
    AtomicLong done = new AtomicLong();
    return more -> show(done.addAndGet(more) >> 20, (double) done.get() / bytes);
  }

  public void clear() {
    if (shown) {
      output.console().err().print("\r\u001b[K");
      output.console().err().flush();
    }
  }

  private String text(long count, double done) {
    String counted = String.format(Locale.ROOT, "%,d %s  %,d/s", count, unit, rate(count));
    if (Double.isNaN(done)) {
      return counted;
    }
    int filled = (int) Math.round(WIDTH * Math.min(1, done));
    return String.format(
        Locale.ROOT,
        "[%s%s] %3d%%  %s%s",
        "#".repeat(filled),
        ".".repeat(WIDTH - filled),
        (int) (100 * Math.min(1, done)),
        counted,
        left(done));
  }

  private String left(double done) {
    double passed = seconds();
    double gained = done - from;
    if (passed < SETTLED_SECONDS || gained <= 0) {
      return "";
    }
    long seconds = Math.round((1 - done) / (gained / passed));
    return seconds < 3_600
        ? String.format(Locale.ROOT, "  %d:%02d left", seconds / 60, seconds % 60)
        : String.format(
            Locale.ROOT, "  %d:%02d:%02d left", seconds / 3_600, seconds / 60 % 60, seconds % 60);
  }
}
