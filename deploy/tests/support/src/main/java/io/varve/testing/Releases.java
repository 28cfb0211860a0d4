package io.varve.testing;

import io.varve.statemachine.snapshot.FileTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/**
 * The released versions of Varve: those that have a set of data in {@code deploy/tests/released}.
 */
public final class Releases {
  private Releases() {}

  /** Returns the data set directories, each named after its release's commit. */
  public static List<Path> dataSets() {
    return FileTrees.children(Checkout.file("deploy/tests/released")).stream()
        .filter(Files::isDirectory)
        .sorted()
        .toList();
  }

  /** Commit hashes have no order, so the manual's version table decides. */
  public static Path newestDataSet() throws IOException {
    String page = Files.readString(Checkout.file("docs/upgrade.md"));
    return Collections.max(
        dataSets(),
        Comparator.comparingInt(set -> page.indexOf("| `" + set.getFileName() + "` |")));
  }

  public static List<String> commits() {
    return dataSets().stream().map(set -> set.getFileName().toString()).toList();
  }
}
