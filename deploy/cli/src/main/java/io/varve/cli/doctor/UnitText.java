package io.varve.cli.doctor;

import java.time.Duration;
import java.util.Locale;

/** Formats sizes and durations. */
final class UnitText {
  private static final long MIB = 1L << 20;
  private static final long GIB = 1L << 30;

  private UnitText() {}

  static String bytes(long bytes) {
    return bytes < 10 * GIB ? bytes / MIB + " MiB" : bytes / GIB + " GiB";
  }

  static String millis(Duration duration) {
    return String.format(Locale.ROOT, "%.1f ms", duration.toNanos() / 1e6);
  }

  static String seconds(Duration duration) {
    return String.format(Locale.ROOT, "%.1f s", duration.toMillis() / 1e3);
  }

  /** Rounds down to days, hours or minutes. */
  static String age(Duration duration) {
    if (duration.toDays() > 0) {
      return duration.toDays() + " d";
    }
    if (duration.toHours() > 0) {
      return duration.toHours() + " h";
    }
    return Math.max(0, duration.toMinutes()) + " min";
  }
}
