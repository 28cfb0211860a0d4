package io.varve.testing;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Node.js and the npm packages that tests use. If they are not available, the test fails. */
public final class NodePackages {
  private static final int MIN_NODE = 20;
  private static final int TRIES = 3;
  private static final Duration LIMIT = Duration.ofMinutes(5);

  private NodePackages() {}

  /** Copies a directory's top-level files, and runs {@code npm ci} in the copy. */
  public static void install(Path from, Path into) throws IOException, InterruptedException {
    try (Stream<Path> files = Files.list(from)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        Files.copy(file, into.resolve(file.getFileName().toString()));
      }
    }
    npm(into, "ci");
  }

  /** Installs one more package, given as a file or as the address of a git repository. */
  public static void add(String location, Path into) throws IOException, InterruptedException {
    if (Files.notExists(into.resolve("package.json"))) {
      Files.writeString(into.resolve("package.json"), "{\"private\": true}");
    }
    npm(into, "install", "--no-save", location);
  }

  /** Fails the test unless Node.js is installed and new enough. */
  public static void requireNode() throws IOException, InterruptedException {
    ProgramRun node =
        ProgramRun.of(Path.of("."), LIMIT, "node", "--print", "parseInt(process.versions.node)");
    require(
        node.exit() == 0 && Integer.parseInt(node.output().strip()) >= MIN_NODE,
        "Node.js " + MIN_NODE + " or newer",
        node);
  }

  private static void npm(Path in, String... arguments) throws IOException, InterruptedException {
    List<String> words = new ArrayList<>(List.of("npm"));
    words.addAll(List.of(arguments));
    words.addAll(List.of("--prefer-offline", "--ignore-scripts", "--no-audit", "--no-fund"));
    String[] command = words.toArray(String[]::new);
    ProgramRun npm = ProgramRun.of(in, LIMIT, command);
    // Retry, because downloads can fail.
    for (int attempt = 1; attempt < TRIES && npm.exit() != 0; attempt++) {
      npm = ProgramRun.of(in, LIMIT, command);
    }
    require(npm.exit() == 0, "npm " + String.join(" ", arguments), npm);
  }

  private static void require(boolean works, String what, ProgramRun run) {
    assertThat(works).as("this test needs %s: %s", what, run.output()).isTrue();
  }
}
