package io.varve.gateway.pages;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.NodePackages;
import io.varve.testing.ProgramRun;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * {@code varve-local.js} and the canvas in Debian's Firefox, driven by npm's {@code
 * puppeteer-core}. Skipped where there is no {@code firefox-esr}, unless {@code
 * -Dvarve.browser.required=true} says that there must be.
 */
class FirefoxTest {
  private static final Path FIREFOX = Path.of("/usr/bin/firefox-esr");
  private static final Path PACKAGES = Path.of("src/test/node/firefox").toAbsolutePath();

  @TempDir Path directory;

  @Test
  void theyGoOnWhateverTheBrowserDoes() throws Exception {
    if (!Files.isExecutable(FIREFOX)) {
      assertThat(Boolean.getBoolean("varve.browser.required"))
          .as("there must be Firefox")
          .isFalse();
      Assumptions.abort("SKIPPED: there is no firefox-esr here");
    }
    Path packages = Files.createDirectory(directory.resolve("packages"));
    NodePackages.install(PACKAGES, packages);
    try (GatewaySite site = new GatewaySite(directory)) {
      ProgramRun node =
          ProgramRun.of(
              packages,
              Duration.ofMinutes(4),
              "node",
              "tabs.mjs",
              FIREFOX.toString(),
              site.uri().toString(),
              Files.createDirectory(directory.resolve("profile")).toString());

      assertThat(node.output().lines())
          .containsExactly(
              "a dialogue stops no other tab",
              "what was saved survives a kill",
              "the canvas loads without a gateway");
    }
  }
}
