package io.varve.foreign;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.demo.DemoCluster;
import io.varve.cli.demo.DemoPorts;
import io.varve.testing.NodePackages;
import io.varve.testing.ProgramRun;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the client that docs/other-languages.md builds, as it stands there, under Node.js against
 * three nodes. Skipped where Node.js or its packages are not to be had, unless {@code
 * -Dvarve.node.required=true} says that they must be.
 */
class NodeJsClientTest {
  private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
  private static final Path PACKAGES = ROOT.resolve("deploy/src/test/node");

  @TempDir Path directory;

  @Test
  void theDocumentedClientWorks() throws Exception {
    NodePackages.install(PACKAGES, directory);
    String script =
        Pattern.compile("(?ms)^```js\n(.*?)^```$")
            .matcher(Files.readString(ROOT.resolve("docs/other-languages.md")))
            .results()
            .map(MatchResult::group)
            .map(block -> block.substring("```js\n".length(), block.length() - "```".length()))
            .collect(Collectors.joining("\n"));
    // The page's deadline is for a machine that is not shared with three nodes and their tests.
    String patient = script.replace("Date.now() + 10_000", "Date.now() + 60_000");
    assertThat(patient).as("the page's deadline is longer").isNotEqualTo(script);
    Files.writeString(
        directory.resolve("client.js"),
        "(async () => {\n"
            + patient
            + "\n})().catch((e) => { console.error(e); process.exit(1); });\n");

    ProgramRun run;
    try (DemoCluster cluster =
        DemoCluster.start(
            directory.resolve("data"),
            Optional.empty(),
            DemoPorts::free,
            false,
            Duration.ofSeconds(1))) {
      cluster.awaitReady(Duration.ofMinutes(3));
      run =
          ProgramRun.of(
              directory,
              Duration.ofMinutes(5),
              "env",
              "PROTOS=" + ROOT.resolve("proto/src/main/protobuf"),
              "TARGET=" + cluster.ports().clientAddress(0),
              "node",
              "client.js");
    }

    assertThat(run.exit()).as(run.output()).isZero();
    assertThat(run.output().lines())
        .containsExactly(
            "appended: account-js-1 is at version 1",
            "again: replayed=true, same position=true",
            "conflict: found version 1, a AccountOpened",
            "INVALID_ARGUMENT: append.events[0].source: an event needs a source",
            "read AccountOpened v1 {\"owner\":\"Ada\"}",
            "found 1 in Oslo",
            "followed AccountOpened v1",
            "caught up",
            "followed AccountClosed v2");
  }
}
