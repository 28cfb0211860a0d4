package io.varve.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.testing.Manual.Snippet;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ManualTest {
  private static final Pattern LOOKUP = Pattern.compile("\\bsnippet\\(\\s*\"([^\"]+)\"\\)");

  /** Reads the sources, so that a broken name fails here and not only in a nightly tier. */
  @Test
  void testsUseExactlyTheSnippetsOfTheManual() throws IOException {
    Set<String> used = new TreeSet<>();
    for (Path file : Checkout.sources(Checkout.ROOT, ".java")) {
      String source = Files.readString(file);
      if (source.contains("snippet")) {
        LOOKUP.matcher(source).results().forEach(lookup -> used.add(lookup.group(1)));
        used.addAll(SnippetPage.checkRegions(source));
      }
    }
    List<String> names = Manual.SNIPPETS.stream().map(Snippet::name).toList();

    assertThat(names).isNotEmpty().doesNotHaveDuplicates();
    assertThat(names)
        .filteredOn(name -> !used.contains(name))
        .as("snippets that no test uses")
        .isEmpty();
    assertThat(used)
        .filteredOn(name -> !names.contains(name))
        .as("snippets that the manual lacks")
        .isEmpty();
  }

  /** With the test above, this means that some test uses every command of these pages. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "access-reference",
        "backup",
        "containers",
        "identity",
        "installation",
        "java-service",
        "recovery-reference",
        "runbook",
        "security",
        "security-reference",
        "standby",
        "theatre",
        "upgrade"
      })
  void everyShellBlockIsNamed(String page) throws IOException {
    assertThat(Manual.unnamedBlocks(Checkout.file("docs/" + page + ".md"), "sh")).isEmpty();
  }

  @Test
  void findsUnnamedBlocks(@TempDir Path directory) throws IOException {
    Path page =
        Files.writeString(
            directory.resolve("a.md"), "<!-- snippet: a -->\n```sh\nls\n```\n```sh\npwd\n```\n");

    assertThat(Manual.unnamedBlocks(page, "sh")).containsExactly("pwd\n");
  }

  @Test
  void missingOrDuplicateNameFails() {
    List<Snippet> snippets =
        List.of(new Snippet("x", Path.of("a.md"), ""), new Snippet("x", Path.of("b.md"), ""));

    assertThatThrownBy(() -> Manual.find(snippets, "x"))
        .hasMessage("duplicate snippet 'x' in [a.md, b.md]");
    assertThatThrownBy(() -> Manual.find(snippets, "y"))
        .hasMessage("no code block of the manual follows <!-- snippet: y -->");
  }
}
