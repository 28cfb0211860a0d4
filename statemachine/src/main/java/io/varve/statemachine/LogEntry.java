package io.varve.statemachine;

import java.util.regex.Pattern;

/**
 * A log beside the default one, as the store lists it.
 *
 * @param number its place among the logs that were ever made, from 1; its keys have it
 * @param createdMicros when it was made, in microseconds since 1970
 * @param dropped whether it is gone; its name stays taken
 */
public record LogEntry(String name, int number, long createdMicros, boolean dropped) {

  /** The log that every cluster has. Requests name it by the empty text too. */
  public static final String DEFAULT = "default";

  /** For people. */
  public static final String NAME_RULE = "1 to 128 characters of A-Za-z0-9._-";

  /** How many logs a store can ever make: their numbers share eight bytes with those of lists. */
  public static final int MOST = (1 << 23) - 1;

  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9._-]{1,128}");

  public static boolean isName(String name) {
    return NAME.matcher(name).matches();
  }

  public static boolean isDefault(String name) {
    return name.isEmpty() || name.equals(DEFAULT);
  }

  /** The one answer for a log that never was, was dropped, or is not the caller's. */
  public static String notFound(String name) {
    return "there is no log named \"" + (isName(name) ? name : "…") + "\"";
  }
}
