package io.varve.testing.api;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Compares a public API, one declaration a line, with its baseline file. */
public final class ApiBaseline {
  private ApiBaseline() {}

  /** Fails at any difference. {@code -Dvarve.api=accept} accepts additions, but never removals. */
  public static void check(Path baseline, Collection<String> api) throws IOException {
    check(baseline, api, "accept".equals(System.getProperty("varve.api")));
  }

  static void check(Path baseline, Collection<String> api, boolean accept) throws IOException {
    List<String> released = Files.readAllLines(baseline);
    Path file = baseline.toAbsolutePath();
    requireNone(
        difference(released, api),
        "breaking change: these declarations of " + file + " were changed or removed");
    if (accept) {
      Files.write(baseline, new TreeSet<>(api));
    } else {
      requireNone(
          difference(api, released),
          "new declarations: add them to "
              + file
              + " with -Dvarve.test.jvmArgs=-Dvarve.api=accept");
    }
  }

  private static void requireNone(Set<String> lines, String problem) {
    if (!lines.isEmpty()) {
      throw new AssertionError(problem + "\n  " + String.join("\n  ", lines));
    }
  }

  private static Set<String> difference(Collection<String> lines, Collection<String> without) {
    Set<String> difference = new TreeSet<>(lines);
    without.forEach(difference::remove);
    return difference;
  }
}
