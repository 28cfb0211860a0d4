package io.varve.deployment;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Compares THIRD-PARTY.txt with what the distribution carries. */
class ThirdPartyListTest {
  private static final Path LIST = Checkout.file("deploy/target/varve/THIRD-PARTY.txt");
  private static final Path LIB = LIST.resolveSibling("lib");
  private static final String SOURCE = "deploy/distribution/src/assembly/THIRD-PARTY.txt";

  @Test
  void everyCarriedFileIsListed() throws IOException {
    List<String> listed = listedFiles();
    assertThat(carriedFiles())
        .filteredOn(file -> listed.stream().noneMatch(glob -> matches(glob, file)))
        .as("files to add to %s, with what they shade or link", SOURCE)
        .isEmpty();
  }

  @Test
  void everyListedJarIsCarried() throws IOException {
    List<String> carried = carriedFiles();
    assertThat(listedFiles())
        // Which native libraries are unpacked depends on the building machine.
        .filteredOn(glob -> glob.endsWith(".jar"))
        .filteredOn(glob -> carried.stream().noneMatch(file -> matches(glob, file)))
        .as("jars to remove from %s", SOURCE)
        .isEmpty();
  }

  @Test
  void everyLibraryHasALicenceAHomePageAndTheVersionOfItsJars() throws IOException {
    for (Library library : libraries()) {
      assertThat(library.field("licence")).as("licence of %s", library.title()).isNotEmpty();
      assertThat(library.field("home")).as("home page of %s", library.title()).isNotEmpty();
      assertThat(library.field("files"))
          .as("jars of %s", library.title())
          .filteredOn(file -> file.endsWith(".jar"))
          .isNotEmpty()
          .allMatch(jar -> jar.matches(".*-" + Pattern.quote(library.version()) + "(-.*)?\\.jar"));
    }
  }

  private static boolean matches(String glob, String file) {
    return LIB.getFileSystem().getPathMatcher("glob:" + glob).matches(Path.of(file));
  }

  /** The files in lib, without Varve's own jars and the caches of {@code varve prepare}. */
  private static List<String> carriedFiles() throws IOException {
    try (Stream<Path> files = Files.walk(LIB)) {
      return files
          .filter(Files::isRegularFile)
          .map(file -> LIB.relativize(file).toString())
          .filter(file -> !file.matches("varve-(?!grpc-netty-|mvstore-).*|cache/.*"))
          .toList();
    }
  }

  private static List<String> listedFiles() throws IOException {
    return libraries().stream().flatMap(library -> library.field("files").stream()).toList();
  }

  /** Two empty lines end the introduction, and one ends an entry. */
  private static List<Library> libraries() throws IOException {
    String entries = Files.readString(LIST).split("\n\n\n", 2)[1];
    return Stream.of(entries.split("\n\n"))
        .map(entry -> new Library(entry.lines().toList()))
        .toList();
  }

  /** An entry of the list: a title that ends with the version, then fields of one or more lines. */
  private record Library(List<String> lines) {
    private static final int VALUE_COLUMN = 11;

    String title() {
      return lines.get(0);
    }

    String version() {
      return title().substring(title().lastIndexOf(' ') + 1);
    }

    List<String> field(String name) {
      List<String> values = new ArrayList<>();
      boolean inField = false;
      for (String line : lines.subList(1, lines.size())) {
        String label = line.substring(0, VALUE_COLUMN).strip();
        inField = label.isEmpty() ? inField : label.equals(name + ":");
        if (inField) {
          values.add(line.substring(VALUE_COLUMN));
        }
      }
      return values;
    }
  }
}
