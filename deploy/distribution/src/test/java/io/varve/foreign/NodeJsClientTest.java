package io.varve.foreign;

import static io.varve.testing.Checkout.ROOT;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.Eventually;
import io.varve.testing.NodePackages;
import io.varve.testing.ProgramRun;
import io.varve.testing.nodes.TestCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the client that docs/other-languages.md builds, as it stands there, under Node.js against
 * three nodes.
 */
@Tag("system")
class NodeJsClientTest {
  private static final Path PACKAGES = ROOT.resolve("deploy/distribution/src/test/node");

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
    try (TestCluster cluster = TestCluster.whole(directory.resolve("data"), 3)) {
      cluster.start().awaitReady();
      run =
          ProgramRun.of(
              directory,
              Eventually.PATIENCE,
              "env",
              "PROTOS=" + ROOT.resolve("proto/src/main/protobuf"),
              "TARGET=" + cluster.address("node-1"),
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
