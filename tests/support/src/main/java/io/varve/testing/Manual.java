package io.varve.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds the manual's code blocks by name, on whichever page they are. The line before a block's
 * fence names it: {@code <!-- snippet: NAME -->}.
 */
public final class Manual {
  record Snippet(String name, Path page, String code) {}

  private static final Pattern SNIPPET =
      Pattern.compile("(?ms)^<!-- snippet: (\\S+) -->\n```\\w+\n(.*?)^```$");

  static final List<Snippet> SNIPPETS = readSnippets();

  private Manual() {}

  /** Returns a block's code, with its final line break. Exactly one block must have the name. */
  public static String snippet(String name) {
    return find(SNIPPETS, name);
  }

  /** Returns all of a page's blocks in one language, for tests that run the page as a whole. */
  public static List<String> blocks(Path page, String language) throws IOException {
    return blocksAfter("", page, language);
  }

  static List<String> unnamedBlocks(Path page, String language) throws IOException {
    return blocksAfter("(?<!<!-- snippet: \\S{1,80} -->\n)", page, language);
  }

  private static List<String> blocksAfter(String lookbehind, Path page, String language)
      throws IOException {
    return Pattern.compile("(?ms)^" + lookbehind + "```" + language + "\n(.*?)^```$")
        .matcher(Files.readString(page))
        .results()
        .map(block -> block.group(1))
        .toList();
  }

  static String find(List<Snippet> snippets, String name) {
    List<Snippet> found = snippets.stream().filter(one -> one.name().equals(name)).toList();
    if (found.isEmpty()) {
      throw new AssertionError(
          "no code block of the manual follows <!-- snippet: " + name + " -->");
    }
    if (found.size() > 1) {
      throw new AssertionError(
          "duplicate snippet '" + name + "' in " + found.stream().map(Snippet::page).toList());
    }
    return found.get(0).code();
  }

  private static List<Snippet> readSnippets() {
    try {
      List<Path> pages = new ArrayList<>(Checkout.sources(Checkout.file("docs"), ".md"));
      pages.add(Checkout.file("README.md"));
      List<Snippet> snippets = new ArrayList<>();
      for (Path page : pages) {
        for (Matcher block = SNIPPET.matcher(Files.readString(page)); block.find(); ) {
          snippets.add(new Snippet(block.group(1), page, block.group(2)));
        }
      }
      return List.copyOf(snippets);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
