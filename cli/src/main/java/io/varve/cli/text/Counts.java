package io.varve.cli.text;

import java.util.Locale;

/** Formats a count with a singular or plural noun. */
public final class Counts {

  private Counts() {}

  public static String of(long count, String thing) {
    return String.format(Locale.ROOT, "%,d %s%s", count, thing, count == 1 ? "" : "s");
  }
}
