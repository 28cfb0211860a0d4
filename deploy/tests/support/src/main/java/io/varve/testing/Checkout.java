package io.varve.testing;

import java.nio.file.Files;
import java.nio.file.Path;

/** The Git checkout in which the tests run. */
public final class Checkout {
  public static final Path ROOT = findRoot();

  private Checkout() {}

  /** Resolves a path against the repository root. */
  public static Path file(String path) {
    return ROOT.resolve(path);
  }

  private static Path findRoot() {
    Path module = Path.of("").toAbsolutePath();
    for (Path directory = module; directory != null; directory = directory.getParent()) {
      if (Files.isRegularFile(directory.resolve(".ci/run"))) {
        return directory;
      }
    }
    throw new IllegalStateException(module + " is in no clone of Varve");
  }
}
