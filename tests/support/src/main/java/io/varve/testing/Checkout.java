package io.varve.testing;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** The Git checkout in which the tests run. */
public final class Checkout {
  public static final Path ROOT = findRoot();

  /** Hidden files, build output, stored data and local secrets. */
  private static final Pattern NOT_SOURCE =
      Pattern.compile("\\..*|target|node_modules|released|secrets");

  private Checkout() {}

  /** Resolves a path against the repository root. */
  public static Path file(String path) {
    return ROOT.resolve(path);
  }

  /** Lists the source files below a directory whose names end with the suffix. */
  public static List<Path> sources(Path directory, String suffix) throws IOException {
    List<Path> files = new ArrayList<>();
    try (DirectoryStream<Path> entries =
        Files.newDirectoryStream(
            directory, entry -> !NOT_SOURCE.matcher(entry.getFileName().toString()).matches())) {
      for (Path entry : entries) {
        if (Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS)) {
          files.addAll(sources(entry, suffix));
        } else if (Files.isRegularFile(entry) && entry.toString().endsWith(suffix)) {
          files.add(entry);
        }
      }
    }
    return files;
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
