package io.varve.demo.canvas;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.gateway.pages.GatewaySite;
import io.varve.testing.NodePackages;
import io.varve.testing.ProgramRun;
import io.varve.testing.Programs;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * {@code varve-local.js} and the canvas in Debian's Firefox, driven by npm's {@code
 * puppeteer-core}.
 */
@Tag("system")
class FirefoxTest {
  private static final Path PACKAGES = Path.of("src/test/node/firefox").toAbsolutePath();

  @TempDir Path directory;

  @Test
  void clientSurvivesDialogBrowserKillAndOfflineLoad() throws Exception {
    Path firefox = Programs.find("firefox-esr");
    Path packages = Files.createDirectory(directory.resolve("packages"));
    NodePackages.install(PACKAGES, packages);
    try (GatewaySite site = new GatewaySite(directory)) {
      ProgramRun node =
          ProgramRun.of(
              packages,
              Duration.ofMinutes(4),
              "node",
              "tabs.mjs",
              firefox.toString(),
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
