package io.varve.testing;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Node.js and the npm packages that tests use. If they are not available, the test fails. */
public final class NodePackages {
  private static final int MIN_NODE = 26;
  private static final int TRIES = 3;
  private static final Duration LIMIT = Duration.ofMinutes(5);
  private static final Path INSTALLED = Checkout.ROOT.resolve("target/npm");

  private NodePackages() {}

  /** Copies a directory's top-level files, and adds the packages of its lock file. */
  public static void install(Path from, Path into) throws IOException, InterruptedException {
    copyFiles(from, into);
    Programs.run(List.of("cp", "-a", installOnce(from).toString(), into.toString()));
  }

  /**
   * Returns a {@code node_modules} for the directory's lock file. All modules' tests share it, so
   * {@code npm ci} runs once.
   */
  private static synchronized Path installOnce(Path from) throws IOException, InterruptedException {
    Hasher manifests = Hashing.sha256().newHasher();
    for (String name : List.of("package.json", "package-lock.json")) {
      manifests.putBytes(Files.readAllBytes(from.resolve(name)));
    }
    Path installed = Files.createDirectories(INSTALLED).resolve(manifests.hash().toString());
    try (FileChannel lock = FileChannel.open(INSTALLED.resolve("lock"), CREATE, WRITE)) {
      lock.lock();
      if (Files.notExists(installed)) {
        Path draft = Files.createTempDirectory(INSTALLED, "draft");
        copyFiles(from, draft);
        npm(draft, "ci");
        Files.move(draft, installed);
      }
    }
    return installed.resolve("node_modules");
  }

  private static void copyFiles(Path from, Path into) throws IOException {
    try (Stream<Path> files = Files.list(from)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        Files.copy(file, into.resolve(file.getFileName().toString()));
      }
    }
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
