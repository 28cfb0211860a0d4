package io.varve.testing;

import io.varve.statemachine.snapshot.FileTrees;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;

/**
 * The released versions of Varve. Each has a data set in {@code tests/released}, but tests run only
 * the programs of the previous one.
 */
public final class Releases {
  public static final String V0_9 = "eb6bf4c";

  private Releases() {}

  /** Returns the data set directories, oldest first, each named after its release's commit. */
  public static List<Path> dataSets() {
    // Commit hashes have no order, so the manual's version table decides.
    String page = read("docs/upgrade.md");
    return FileTrees.children(Checkout.file("tests/released")).stream()
        .filter(Files::isDirectory)
        .sorted(Comparator.comparingInt(set -> page.indexOf("| `" + set.getFileName() + "` |")))
        .toList();
  }

  private static String read(String file) {
    try {
      return Files.readString(Checkout.file(file));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public static Path newestDataSet() {
    return dataSets().getLast();
  }

  /** Returns the commit of the release before this build. */
  public static String previousCommit() {
    return read("tests/released/previous").strip();
  }

  /** Whether a data set is that of the release {@code commit}, or of a later one. */
  public static boolean isFrom(String commit, Path set) {
    List<Path> sets = dataSets();
    return sets.indexOf(set) >= sets.indexOf(set.resolveSibling(commit));
  }
}
