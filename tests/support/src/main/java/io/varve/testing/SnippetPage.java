package io.varve.testing;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Compares the {@link Manual}'s Java snippets with regions of files that are compiled and run. A
 * region starts with the line {@code // snippet: NAME} and ends with {@code // end}.
 */
public final class SnippetPage {
  private static final Pattern REGION =
      Pattern.compile("(?ms)^ *// snippet: (\\S+)\\n(.*?)^ *// end\\n");

  private SnippetPage() {}

  /**
   * Checks that the manual shows every region of the files, and that the page has no unnamed Java.
   */
  public static void assertShows(Path page, Path... files) throws IOException {
    List<String> names = new ArrayList<>();
    for (Path file : files) {
      names.addAll(checkRegions(Files.readString(file)));
    }
    assertThat(names).as("regions of %s", List.of(files)).isNotEmpty().doesNotHaveDuplicates();
    assertThat(Manual.unnamedBlocks(page, "java")).as("unnamed Java in %s", page).isEmpty();
  }

  /** Checks that the manual shows every region of a source, and returns their names. */
  static List<String> checkRegions(String source) {
    List<String> names = new ArrayList<>();
    for (Matcher region = REGION.matcher(source); region.find(); ) {
      String name = region.group(1);
      names.add(name);
      assertThat(trimmed(Manual.snippet(name)))
          .as("snippet %s", name)
          .isEqualTo(trimmed(region.group(2)));
    }
    return names;
  }

  private static String trimmed(String snippet) {
    return snippet.stripTrailing().stripIndent();
  }
}
