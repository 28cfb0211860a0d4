package io.varve.config;

import java.util.Locale;
import java.util.regex.Pattern;

/**
 * Describes a configuration key.
 *
 * @param path the dotted path, such as {@code tuning.entriesInFlight}
 * @param kind the value's type, such as {@code bytes}, {@code duration} or {@code text}
 * @param defaultText the default in configuration syntax; empty = none
 * @param range the valid values as {@code FROM to TO}; empty = see the key's documentation
 */
public record ConfigKey(String path, String kind, String defaultText, String range) {

  /** The prefix of a node's environment variables. */
  public static final String PREFIX = "VARVE_";

  private static final Pattern HUMP = Pattern.compile("(?<=[a-z0-9])(?=[A-Z])");

  /** The environment variable for this key, such as VARVE_TUNING_ENTRIES_IN_FLIGHT. */
  public String variable() {
    String words = HUMP.matcher(path.replace('.', '_')).replaceAll("_");
    return PREFIX + words.toUpperCase(Locale.ROOT);
  }
}
