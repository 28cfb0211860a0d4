package io.varve.config;

import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses and formats sizes such as {@code 65536}, {@code 64KiB}, {@code 4MiB}, {@code 1GiB}. */
public final class ByteSize {

  private static final Pattern WRITTEN = Pattern.compile("(\\d{1,15})(?: ?(KiB|MiB|GiB))?");
  private static final Map<String, Long> UNITS =
      Map.of("KiB", 1L << 10, "MiB", 1L << 20, "GiB", 1L << 30);

  private ByteSize() {}

  /** Parses a size, saturating at 2^63−1; empty if the text is malformed. */
  public static OptionalLong parse(String text) {
    Matcher matcher = WRITTEN.matcher(text);
    if (!matcher.matches()) {
      return OptionalLong.empty();
    }
    long number = Long.parseLong(matcher.group(1));
    long unit = matcher.group(2) == null ? 1 : UNITS.get(matcher.group(2));
    return OptionalLong.of(number > Long.MAX_VALUE / unit ? Long.MAX_VALUE : number * unit);
  }

  /** Formats a size in the largest unit that divides it. */
  public static String text(long bytes) {
    for (String unit : List.of("GiB", "MiB", "KiB")) {
      long size = UNITS.get(unit);
      if (bytes >= size && bytes % size == 0) {
        return bytes / size + unit;
      }
    }
    return Long.toString(bytes);
  }
}
