package io.varve.cli.text;

import java.util.Locale;

/** Formats byte counts. */
public final class Sizes {
  private static final double KIB = 1024;

  private Sizes() {}

  /** Such as {@code 1.5 MiB}. */
  public static String text(long bytes) {
    double size = bytes;
    for (String unit : new String[] {"B", "KiB", "MiB"}) {
      if (size < KIB) {
        return String.format(Locale.ROOT, size == bytes ? "%.0f %s" : "%.1f %s", size, unit);
      }
      size /= KIB;
    }
    return String.format(Locale.ROOT, "%.1f GiB", size);
  }
}
