package io.varve.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Compares a public API, one declaration a line, with its baseline file. */
final class ApiBaseline {
  private ApiBaseline() {}

  /** Fails at any difference. {@code -Dvarve.api=accept} accepts additions, but never removals. */
  static void check(Path baseline, Collection<String> api) throws IOException {
    List<String> released = Files.readAllLines(baseline);
    assertThat(difference(released, api))
        .as("breaking change: declarations of %s were changed or removed", baseline)
        .isEmpty();
    if ("accept".equals(System.getProperty("varve.api"))) {
      Files.write(baseline, new TreeSet<>(api));
    } else {
      assertThat(difference(api, released))
          .as(
              "new declarations: add them to %s with -Dvarve.test.jvmArgs=-Dvarve.api=accept",
              baseline)
          .isEmpty();
    }
  }

  private static Set<String> difference(Collection<String> lines, Collection<String> without) {
    Set<String> difference = new TreeSet<>(lines);
    without.forEach(difference::remove);
    return difference;
  }
}
