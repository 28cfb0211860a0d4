package io.varve.testing;

import io.varve.statemachine.snapshot.FileTrees;
import java.nio.file.Files;
import java.nio.file.Path;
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

  public static List<String> commits() {
    return dataSets().stream().map(set -> set.getFileName().toString()).toList();
  }
}
