package io.varve.testing;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** Finds and runs external programs. A missing program fails the test, with its name. */
public final class Programs {
  /** Long enough to build an image or a release. */
  private static final Duration LIMIT = Duration.ofMinutes(10);

  private Programs() {}

  /**
   * Finds a program on the {@code PATH}, in {@code /usr/sbin}, or in some other directories.
   *
   * @throws AssertionError if it is in none
   */
  public static Path find(String name, Path... elsewhere) {
    String path = System.getenv().getOrDefault("PATH", "") + File.pathSeparator + "/usr/sbin";
    return Stream.concat(
            Stream.of(path.split(File.pathSeparator)).map(Path::of), Stream.of(elsewhere))
        .map(directory -> directory.resolve(name))
        .filter(Files::isExecutable)
        .findFirst()
        .orElseThrow(() -> new AssertionError("this test needs the program '" + name + "'"));
  }

  /** Runs a command that must succeed, and returns its standard output and standard error. */
  public static String run(List<String> command) {
    try {
      ProgramRun run = ProgramRun.of(Path.of("."), LIMIT, command.toArray(String[]::new));
      if (run.exit() != 0) {
        throw new AssertionError(command + " ended with " + run.exit() + ": " + run.output());
      }
      return run.output();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("interrupted", e);
    }
  }
}
