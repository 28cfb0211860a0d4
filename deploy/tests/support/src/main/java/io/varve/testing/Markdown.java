package io.varve.testing;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Extracts code blocks from the manual's pages. */
public final class Markdown {
  private Markdown() {}

  /** Returns a page's code blocks in the given language. */
  public static List<String> blocks(Path document, String language) throws IOException {
    return blocks(Files.readString(document), language);
  }

  /** Returns the code blocks in the given language under one level-2 heading. */
  public static List<String> blocks(Path document, String heading, String language)
      throws IOException {
    return Stream.of(Files.readString(document).split("\n## "))
        .filter(section -> section.startsWith(heading + "\n"))
        .findFirst()
        .map(section -> blocks(section, language))
        .orElseThrow(() -> new AssertionError(document + " has no section '" + heading + "'"));
  }

  private static List<String> blocks(String text, String language) {
    List<String> blocks = new ArrayList<>();
    Matcher block = Pattern.compile("(?ms)^```" + language + "\n(.*?)^```$").matcher(text);
    while (block.find()) {
      blocks.add(block.group(1));
    }
    return blocks;
  }
}
