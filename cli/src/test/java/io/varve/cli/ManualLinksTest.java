package io.varve.cli;

import static io.varve.testing.Checkout.ROOT;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.Checkout;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks the links within the manual, and those that lead into it from alerts and messages. */
class ManualLinksTest {
  private static final Pattern CODE = Pattern.compile("(?s)```.*?```");
  private static final Pattern LINK = Pattern.compile("\\]\\(([^)\\s]+)\\)");
  private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.+)$");
  private static final Pattern MENTION = Pattern.compile("(docs/[\\w/-]+\\.md(?:#[\\w-]+)?)");

  @Test
  void linksOfAllPagesResolve() throws IOException {
    List<String> broken = new ArrayList<>();
    for (Path page : pages(ROOT)) {
      broken(page, links(page)).forEach(link -> broken.add(ROOT.relativize(page) + ": " + link));
    }

    assertThat(broken).isEmpty();
  }

  @Test
  void indexListsEveryPage() throws IOException {
    Path index = ROOT.resolve("docs/README.md");
    List<Path> unlisted = new ArrayList<>(pages(ROOT.resolve("docs")));
    links(index).forEach(link -> unlisted.remove(target(index, link)));

    assertThat(unlisted).containsExactly(index);
  }

  /** Installed releases keep printing these links, so the list only grows. */
  @Test
  void linksOfReleasedVersionsResolve() throws IOException {
    List<String> links = Files.readAllLines(Path.of("src/test/resources/released-links.txt"));

    assertThat(broken(ROOT.resolve("README.md"), links)).isEmpty();
  }

  @Test
  void linksInSourcesResolve() throws IOException {
    Set<String> links = new TreeSet<>();
    for (Path file : Checkout.sources(ROOT, "")) {
      // This charset decodes binary files too.
      links.addAll(matches(MENTION, Files.readString(file, ISO_8859_1)));
    }

    assertThat(links).anyMatch(link -> link.endsWith("#a-move-does-not-end"));
    assertThat(broken(ROOT.resolve("README.md"), links)).isEmpty();
  }

  @Test
  void checkFindsMissingPagesAndAnchors(@TempDir Path directory) throws IOException {
    Path page =
        Files.writeString(
            directory.resolve("a.md"),
            """
            # A node's `--data`
            ## Limits
            ## Limits
            ```sh
            # Comment [x](code.md)
            ```
            [x](#a-nodes---data) [x](a.md#limits-1) [x](https://example.com/b.md)
            [x](b.md) [x](a.md#limit) [x](#comment)
            """);

    assertThat(broken(page, links(page))).containsExactly("b.md", "a.md#limit", "#comment");
  }

  private static List<String> broken(Path page, Collection<String> links) throws IOException {
    List<String> broken = new ArrayList<>();
    for (String link : links) {
      Path target = target(page, link);
      String anchor = URI.create(link).getFragment();
      if (!Files.exists(target) || (anchor != null && !anchors(target).contains(anchor))) {
        broken.add(link);
      }
    }
    return broken;
  }

  private static Path target(Path page, String link) {
    return link.startsWith("#") ? page : page.resolveSibling(URI.create(link).getPath());
  }

  private static List<String> links(Path page) throws IOException {
    return matches(LINK, prose(page)).stream()
        .filter(link -> !URI.create(link).isAbsolute())
        .toList();
  }

  /** Derives anchors from headings as GitHub does. */
  private static Set<String> anchors(Path page) throws IOException {
    Set<String> anchors = new HashSet<>();
    for (String heading : matches(HEADING, prose(page))) {
      String slug =
          heading.toLowerCase(Locale.ROOT).replaceAll("(?U)[^\\w -]", "").replace(' ', '-');
      String anchor = slug;
      for (int repeat = 1; !anchors.add(anchor); repeat++) {
        anchor = slug + "-" + repeat;
      }
    }
    return anchors;
  }

  private static String prose(Path page) throws IOException {
    return CODE.matcher(Files.readString(page)).replaceAll("");
  }

  private static List<String> matches(Pattern pattern, String text) {
    return pattern.matcher(text).results().map(match -> match.group(1)).toList();
  }

  private static List<Path> pages(Path directory) throws IOException {
    return Checkout.sources(directory, ".md");
  }
}
