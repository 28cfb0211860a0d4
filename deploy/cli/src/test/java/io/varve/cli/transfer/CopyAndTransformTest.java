package io.varve.cli.transfer;

import static io.varve.testing.Manual.snippet;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.cli.DocumentedCommands;
import io.varve.cli.SharedCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Runs the recipe for copying a log in {@code docs/changing-a-service.md}. */
@Tag("system")
@ExtendWith(SharedCluster.class)
class CopyAndTransformTest {
  private static final String EXACT = "{\"rate\":0.12345678901234567890,\"id\":9007199254740993}";

  @TempDir private Path directory;
  private final Cli cli;

  CopyAndTransformTest(Cli cli) {
    this.cli = cli;
  }

  @Test
  void copyHasEveryEventOnceAndTheGroupGetsOnlyNewOnes() throws Exception {
    Files.writeString(directory.resolve("transform.py"), snippet("copy-transform"));
    run("log create ledger");
    run("group create mailer --log ledger");
    run("append --log ledger --source a --type FeeBilled --data {\"cents\":5}");
    run("append --log ledger --source a --type Ping");
    run("append --log ledger --source b --type Rated --data " + EXACT);
    run("timer set --log ledger reminder --in 1h --source a --type Due");

    shell(snippet("copy-first"));
    run("append --log ledger --source a --type FeeBilled --data {\"cents\":7}");
    shell(snippet("copy-first").replaceFirst(".*log create.*\n", "") + snippet("copy-switch"));

    assertThat(run("read --log ledger-2 --source a").json())
        .map(event -> event.get("type").asText() + " " + event.get("data"))
        .containsExactly(
            "FeeCharged {\"cents\":5,\"currency\":\"EUR\"}",
            "FeeCharged {\"cents\":7,\"currency\":\"EUR\"}");
    assertThat(run("read --log ledger-2 --source b").out()).contains(EXACT);
    assertThat(run("timer list --log ledger-2").out()).contains("reminder");
    run("append --log ledger-2 --source a --type Later");
    assertThat(shell("./varve group consume mailer --log ledger-2 --until-idle -- cat"))
        .contains("Later")
        .doesNotContain("FeeCharged");

    run("log drop --yes ledger");
    run("log drop --yes ledger-2");
  }

  private Cli.Result run(String command) {
    Cli.Result result = cli.run((command + " --json --deadline=60").split(" "));
    assertThat(result.exit()).as(result.toString()).isZero();
    return result;
  }

  private String shell(String script) throws Exception {
    return new DocumentedCommands(directory)
        .run(script, Map.of("VARVE_TARGET", cli.variable("VARVE_TARGET")));
  }
}
