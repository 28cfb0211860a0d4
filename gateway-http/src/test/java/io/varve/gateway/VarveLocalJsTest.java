package io.varve.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the tests of {@code varve-local.js} under Node.js, and makes, installs and type-checks its
 * package. Skipped where Node.js or npm's packages are not to be had, unless {@code
 * -Dvarve.node.required=true} says that they must be; in Chromium, where there is one, or {@code
 * -Dvarve.browser.required=true} says that there must be.
 */
class VarveLocalJsTest {
  private static final Path TESTS = Path.of("src/test/js").toAbsolutePath();
  private static final Path PACKAGE = Path.of("src/main/npm").toAbsolutePath();
  private static final Path SERVED =
      Path.of("src/main/resources/io/varve/gateway/static").toAbsolutePath();
  private static final boolean REQUIRED = Boolean.getBoolean("varve.node.required");
  private static final Duration LIMIT = Duration.ofMinutes(10);
  private static final int INSTALL_TRIES = 3;
  private static final int LEAST_NODE = 20;
  private static final int NO_BROWSER = 77;
  private static final boolean BROWSER_REQUIRED = Boolean.getBoolean("varve.browser.required");
  private static final Path TOOLS = Path.of("src/test/node/application-tools").toAbsolutePath();

  private static final ObjectMapper JSON = new ObjectMapper();

  @TempDir Path directory;

  @BeforeEach
  void needsNode() throws IOException, InterruptedException {
    ProgramRun node = run(directory, "node", "--print", "process.versions.node.split('.')[0]");
    boolean usable = node.exit() == 0 && Integer.parseInt(node.output().strip()) >= LEAST_NODE;
    needs(usable, "Node.js " + LEAST_NODE + " or newer", node);
  }

  @Test
  void theTestsInJavaScriptPass() throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of("node", "--test", "--test-reporter=tap"));
    try (Stream<Path> files = Files.list(TESTS)) {
      files
          .map(Path::toString)
          .filter(file -> file.endsWith(".test.mjs"))
          .sorted()
          .forEach(command::add);
    }

    ProgramRun run = run(TESTS, command.toArray(String[]::new));

    assertThat(run.exit()).as(failures(run.output())).isZero();
    assertThat(run.output())
        .contains("\n# fail 0\n")
        .contains("\n# skipped 0\n")
        .doesNotContain("\n# pass 0\n");
  }

  @Test
  void theTestsInChromiumPass() throws IOException, InterruptedException {
    ProgramRun run = run(TESTS, "node", "chromium.mjs");

    Assumptions.assumeFalse(
        run.exit() == NO_BROWSER && !BROWSER_REQUIRED,
        "SKIPPED: varve-local.js is not tried in a browser, as there is no chromium");
    assertThat(run.exit()).as(run.output()).isZero();
  }

  @Test
  void thePackageCanBeInstalledAndImported() throws IOException, InterruptedException {
    install(pack().toString());
    Files.writeString(
        directory.resolve("use.mjs"),
        """
        import { openVarve, fileStore } from 'varve-local';
        const varve = await openVarve({ gateway: 'http://127.0.0.1:1', store: fileStore('buffer') });
        const { clientSeq } = await varve.source('s').append({ type: 'T', key: 'k' });
        console.log('saved', clientSeq, varve.clientId.length);
        await varve.close();
        """);

    ProgramRun run = run(directory, "node", "use.mjs");

    assertThat(run.exit()).as(run.output()).isZero();
    assertThat(run.output().strip()).isEqualTo("saved 1 43");
  }

  @Test
  void thePackageHoldsWhatTheGatewayServes() throws IOException, InterruptedException {
    install(pack().toString());

    Path installed = directory.resolve("node_modules/varve-local");
    for (String file : List.of("varve-local.js", "varve-local.d.ts")) {
      assertThat(installed.resolve(file)).hasSameTextualContentAs(SERVED.resolve(file));
      assertThat(PACKAGE.resolve(file)).as("the copy that was packed").doesNotExist();
    }
  }

  /** npm takes a git repository's top folder: what the checkout has there, in one of its own. */
  @Test
  void thePackageCanBeInstalledFromAGitRepository() throws IOException, InterruptedException {
    Path checkout = Path.of("..").toAbsolutePath().normalize();
    Path repository = Files.createDirectory(directory.resolve("repository"));
    List<Path> sources = new ArrayList<>(List.of(SERVED.resolve("varve-local.d.ts")));
    sources.add(checkout.resolve("package.json"));
    try (Stream<Path> modules = Files.list(Path.of("src/main/js").toAbsolutePath())) {
      modules.forEach(sources::add);
    }
    for (Path source : sources) {
      Path copy = repository.resolve(checkout.relativize(source).toString());
      Files.createDirectories(copy.getParent());
      Files.copy(source, copy);
    }
    for (List<String> git :
        List.of(
            List.of("git", "init", "--quiet"),
            List.of("git", "add", "."),
            List.of(
                "git",
                "-c",
                "user.name=Varve",
                "-c",
                "user.email=varve@example.com",
                "commit",
                "--quiet",
                "--message=All"))) {
      ProgramRun run = run(repository, git.toArray(String[]::new));
      assertThat(run.exit()).as(run.output()).isZero();
    }

    install("git+" + repository.toUri());

    ProgramRun run =
        run(
            directory,
            "node",
            "--input-type=module",
            "--eval",
            "console.log(typeof (await import('varve-local')).openVarve)");
    assertThat(run.output().strip()).isEqualTo("function");
    JsonNode packed = JSON.readTree(PACKAGE.resolve("package.json").toFile());
    JsonNode top = JSON.readTree(checkout.resolve("package.json").toFile());
    assertThat(top.get("version")).isEqualTo(packed.get("version"));
  }

  @Test
  void bundlersTakeIt() throws IOException, InterruptedException {
    NodePackages.install(TOOLS, directory);
    install(pack().toString());
    Files.createDirectory(directory.resolve("src"));
    Files.writeString(
        directory.resolve("src/index.js"),
        "import { openVarve } from 'varve-local'; openVarve().then(console.log);");
    Files.writeString(
        directory.resolve("index.html"), "<script type=module src=/src/index.js></script>");

    for (List<String> bundler :
        List.of(
            List.of("esbuild", "src/index.js", "--bundle", "--format=esm", "--outfile=out/e.js"),
            List.of("webpack", "--mode", "production", "--output-path", "out"),
            List.of("vite", "build", "--outDir", "out/vite"))) {
      List<String> command = new ArrayList<>(bundler);
      command.set(0, "node_modules/.bin/" + bundler.get(0));
      ProgramRun run = run(directory, command.toArray(String[]::new));

      assertThat(run.exit()).as(run.output()).isZero();
      assertThat(run.output()).doesNotContainIgnoringCase("warning");
    }
  }

  @Test
  void theTypesSayWhatAnApplicationNeeds() throws IOException, InterruptedException {
    NodePackages.install(TOOLS, directory);
    install(pack().toString());
    Files.copy(TESTS.resolve("types.ts"), directory.resolve("types.mts"));

    ProgramRun run =
        run(
            directory,
            "node_modules/.bin/tsc",
            "--noEmit",
            "--strict",
            "--exactOptionalPropertyTypes",
            "--target",
            "es2022",
            "--module",
            "nodenext",
            "--lib",
            "es2022,dom",
            "types.mts");

    assertThat(run.exit()).as(run.output()).isZero();
  }

  private Path pack() throws IOException, InterruptedException {
    ProgramRun run =
        run(PACKAGE, "npm", "pack", "--silent", "--pack-destination", directory.toString());
    needs(run.exit() != ProgramRun.NOT_FOUND, "npm", run);
    assertThat(run.exit()).as(run.output()).isZero();
    return directory.resolve(run.output().lines().reduce((first, last) -> last).orElseThrow());
  }

  private void install(String... packages) throws IOException, InterruptedException {
    List<String> command =
        new ArrayList<>(
            List.of(
                "npm",
                "install",
                "--prefer-offline",
                "--no-save",
                "--ignore-scripts",
                "--no-audit",
                "--no-fund"));
    command.addAll(List.of(packages));
    if (Files.notExists(directory.resolve("package.json"))) {
      Files.writeString(directory.resolve("package.json"), "{\"private\": true}");
    }
    ProgramRun run = run(directory, command.toArray(String[]::new));
    for (int attempt = 1; attempt < INSTALL_TRIES && run.exit() != 0; attempt++) {
      run = run(directory, command.toArray(String[]::new));
    }
    needs(run.exit() == 0, "npm's packages " + List.of(packages), run);
  }

  private static void needs(boolean there, String what, ProgramRun run) {
    if (REQUIRED) {
      assertThat(there).as("%s (varve.node.required): %s", what, run.output()).isTrue();
    }
    Assumptions.assumeTrue(
        there, "SKIPPED: varve-local.js is not tried, as it needs " + what + ": " + run.output());
  }

  private static ProgramRun run(Path in, String... command)
      throws IOException, InterruptedException {
    return ProgramRun.of(in, LIMIT, command);
  }

  /** The tests that failed, and why; everything when that cannot be told. */
  private static String failures(String output) {
    StringBuilder failures = new StringBuilder();
    boolean failed = false;
    for (String line : output.lines().toList()) {
      String start = line.stripLeading();
      if (start.startsWith("not ok ")) {
        failed = true;
      } else if (start.startsWith("ok ") || start.startsWith("# Subtest")) {
        failed = false;
      }
      if (failed) {
        failures.append(line).append('\n');
      }
    }
    return failures.isEmpty() ? output : failures.toString();
  }
}
