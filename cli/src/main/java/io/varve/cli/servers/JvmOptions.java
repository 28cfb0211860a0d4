package io.varve.cli.servers;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * An operator's JVM options. As in the JVM, the last value of an option counts.
 *
 * @param before the options that the launcher's flags override
 * @param after the options that override the launcher's flags
 */
record JvmOptions(String before, String after) {

  private static final String MAX_HEAP = "-Xmx|-XX:MaxHeapSize=";

  Optional<Long> maxHeap() {
    return size(MAX_HEAP);
  }

  Optional<Long> initialHeap() {
    return size("-Xms|-XX:(?:Min|Initial)HeapSize=");
  }

  Optional<Long> direct() {
    return size("-XX:MaxDirectMemorySize=");
  }

  /** Returns the chosen collector, such as "G1". */
  Optional<String> collector() {
    return last(before + " " + after, "-XX:\\+Use(G1|Parallel|Serial|Shenandoah|Z|Epsilon)GC")
        .map(option -> option.group(1));
  }

  /** Whether any option limits the heap, or names a file of options that may. */
  boolean mayLimitHeap() {
    return last(before + " " + after, "(" + MAX_HEAP + "|@|-XX:VMOptionsFile=|-XX:Flags=)\\S+")
        .isPresent();
  }

  private Optional<Long> size(String names) {
    return last(after, "(?:" + names + ")(\\d{1,18})([kmgtKMGT]?)")
        .map(option -> {
          String unit = option.group(2).toLowerCase(Locale.ROOT);
          int power = List.of("", "k", "m", "g", "t").indexOf(unit);
          return Long.parseLong(option.group(1)) << (10 * power);
        });
  }

  private static Optional<MatchResult> last(String options, String option) {
    return Pattern.compile("(?<![^\\s'\"])" + option + "(?![^\\s'\"])")
        .matcher(options)
        .results()
        .reduce((first, second) -> second);
  }
}
