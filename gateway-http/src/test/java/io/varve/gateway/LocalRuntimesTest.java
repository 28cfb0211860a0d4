package io.varve.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.Checkout;
import io.varve.testing.NodePackages;
import io.varve.testing.ProgramRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code varve-local} on SQLite, and as React Native bundles it. */
@Tag("system")
class LocalRuntimesTest {
  private static final Path LOCAL = Checkout.file("client/local");
  private static final Duration LIMIT = Duration.ofMinutes(5);

  @Test
  void sqliteStorePassesItsTests() throws IOException, InterruptedException {
    assertTestsPass(LOCAL, "test/sqlite.mjs");
  }

  @Test
  void metroBundleSyncsWithReactNativeGlobals(@TempDir Path application, @TempDir Path copy)
      throws IOException, InterruptedException {
    NodePackages.install(Path.of("src/test/node/runtimes").toAbsolutePath(), application);
    // Packing writes into the package's folder, where NpmPackageTest may be packing too.
    run(LOCAL, "cp", "-R", "src", "target", copy.toString());
    Path folder = Files.createDirectory(copy.resolve("npm"));
    run(LOCAL, "cp", "npm/package.json", "npm/copy-sources.mjs", folder.toString());
    String packed = run(folder, "npm", "pack", "--silent").strip();
    NodePackages.add(folder.resolve(packed).toString(), application);

    assertTestsPass(application, "react-native.mjs");
  }

  private static void assertTestsPass(Path in, String script)
      throws IOException, InterruptedException {
    assertThat(run(in, "node", "--test-reporter=tap", script, Checkout.ROOT.toString()))
        .contains("\n# fail 0\n", "\n# skipped 0\n")
        .doesNotContain("\n# pass 0\n");
  }

  private static String run(Path in, String... command) throws IOException, InterruptedException {
    ProgramRun run = ProgramRun.of(in, LIMIT, command);
    assertThat(run.exit()).as(run.output()).isZero();
    return run.output();
  }
}
