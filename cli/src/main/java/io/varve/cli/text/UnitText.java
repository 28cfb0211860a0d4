package io.varve.cli.text;

import java.time.Duration;
import java.util.Locale;

/** Formats sizes and durations. */
public final class UnitText {
  private static final long MIB = 1L << 20;
  private static final long GIB = 1L << 30;

  private UnitText() {}

  public static String bytes(long bytes) {
    return bytes < 10 * GIB ? bytes / MIB + " MiB" : bytes / GIB + " GiB";
  }

  public static String millis(Duration duration) {
    return String.format(Locale.ROOT, "%.1f ms", duration.toNanos() / 1e6);
  }

  public static String seconds(Duration duration) {
    return String.format(Locale.ROOT, "%.1f s", duration.toMillis() / 1e3);
  }

  /** Rounds down to days, hours or minutes. */
  public static String age(Duration duration) {
    if (duration.toDays() > 0) {
      return duration.toDays() + " d";
    }
    if (duration.toHours() > 0) {
      return duration.toHours() + " h";
    }
    return Math.max(0, duration.toMinutes()) + " min";
  }
}
