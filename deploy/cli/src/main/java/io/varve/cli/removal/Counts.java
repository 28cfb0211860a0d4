package io.varve.cli.removal;

import java.util.Locale;

/** Numbers of things, for people. */
final class Counts {

  private Counts() {}

  static String of(long count, String thing) {
    return String.format(Locale.ROOT, "%,d %s%s", count, thing, count == 1 ? "" : "s");
  }
}
