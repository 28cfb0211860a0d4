package io.varve.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;

/**
 * npm's packages that tests use. Where they are not to be had a test is skipped, unless {@code
 * -Dvarve.node.required=true} says that they must be.
 */
public final class NodePackages {
  private static final boolean REQUIRED = Boolean.getBoolean("varve.node.required");
  private static final int TRIES = 3;
  private static final Duration LIMIT = Duration.ofMinutes(2);

  private NodePackages() {}

  /** Copies a directory's files into another one, and installs there what its lock file names. */
  public static void install(Path from, Path into) throws IOException, InterruptedException {
    try (Stream<Path> files = Files.list(from)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        Files.copy(file, into.resolve(file.getFileName().toString()));
      }
    }
    ProgramRun npm = install(into);
    for (int attempt = 1; attempt < TRIES && npm.exit() != 0; attempt++) {
      npm = install(into);
    }
    if (REQUIRED) {
      assertThat(npm.exit()).as("npm ci (varve.node.required): %s", npm.output()).isZero();
    }
    Assumptions.assumeTrue(
        npm.exit() == 0, "SKIPPED: npm cannot install " + from + ": " + npm.output());
  }

  private static ProgramRun install(Path into) throws IOException, InterruptedException {
    return ProgramRun.of(
        into,
        LIMIT,
        "npm",
        "ci",
        "--prefer-offline",
        "--ignore-scripts",
        "--no-audit",
        "--no-fund");
  }
}
