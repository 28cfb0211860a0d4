package io.varve.cli.transfer;

import static io.varve.testing.Manual.snippet;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.cli.DocumentedCommands;
import io.varve.cli.SharedCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Runs the recipe for copying a log in {@code docs/changing-a-service.md}. */
@Tag("system")
@ExtendWith(SharedCluster.class)
class CopyAndTransformTest {
  private static final String EXACT =
      "\"rate\":0.12345678901234567890,\"id\":9007199254740993,\"parts\":[12.50,null,true]";

  @TempDir private Path directory;
  private final Cli cli;

  /** Replaces "ledger" in every command, because a dropped log's name cannot be used again. */
  private final String log = "ledger-" + UUID.randomUUID();

  CopyAndTransformTest(Cli cli) {
    this.cli = cli;
  }

  @BeforeEach
  void createLog() throws IOException {
    Files.writeString(directory.resolve("transform.py"), snippet("copy-transform"));
    run("log create ledger");
  }

  @AfterEach
  void dropLogs() {
    run("log drop --yes ledger");
    run("log drop --yes v2-ledger");
  }

  @Test
  void copyHasEveryEventOnceAndTheGroupGetsOnlyNewOnes() throws Exception {
    run("group create mailer --log ledger --prefix account/ --attempts 3");
    append("FeeBilled --data {" + EXACT + "}");
    append("Ping");
    append("Rated --data {" + EXACT + "}");
    run(
        "timer set --log ledger fee --in 1h --source account/a --type FeeBilled --data {\"n\":1.0}");
    run("timer set --log ledger ping --in 2h --source account/a --type Ping");
    run("timer set --log ledger other --in 3h --source account/a --type Due");

    copyFirst();
    append("FeeBilled --data {\"cents\":\t7}");
    append("FeeBilled");
    switchOver("");

    assertThat(run("read --log v2-ledger --source account/a").out().lines())
        .map(line -> line.replaceAll(".*\"type\":\"(\\w+)\".*\"data\":(\\{.*?}).*", "$1 $2"))
        .containsExactly(
            "FeeCharged {" + EXACT + ",\"currency\":\"EUR\"}",
            "Rated {" + EXACT + "}",
            "FeeCharged {\"cents\":7,\"currency\":\"EUR\"}",
            "FeeCharged {\"currency\":\"EUR\"}");
    assertThat(run("timer list --log v2-ledger").json())
        .map(timer -> timer.at("/event/type").asString() + timer.at("/event/data"))
        .containsExactly("FeeCharged{\"n\":1.0,\"currency\":\"EUR\"}", "Due");
    assertThat(settings("v2-ledger")).isEqualTo(settings("ledger")).contains("account/");
    run("append --log v2-ledger --source account/a --type Later");
    assertThat(shell("./varve group consume mailer --log v2-ledger --until-idle -- cat"))
        .contains("Later")
        .doesNotContain("FeeCharged");
  }

  @Test
  void switchStopsAfterAnErasureThatTheCopyLacks() throws Exception {
    append("Rated");
    append("Rated");
    run("erase --log ledger --position 1 --reason before --yes");
    copyFirst();
    assertThat(run("read --log v2-ledger").json()).hasSize(1);
    run("erase --log ledger --position 2 --reason after --yes");
    run("timer set --log ledger fee --in 1h --source account/a --type Due");

    assertThat(switchOver(" || echo stopped")).contains("stopped");

    assertThat(run("timer list --log v2-ledger").out()).isEmpty();
  }

  /** Saves what the reader's shell keeps. */
  private void copyFirst() throws Exception {
    shell(snippet("copy-first") + "{ declare -p start; declare -f copy; } >kept");
  }

  private String switchOver(String otherwise) throws Exception {
    return shell(". ./kept\n" + snippet("copy-switch").strip() + otherwise);
  }

  private void append(String typeAndData) {
    run("append --log ledger --source account/a --type " + typeAndData);
  }

  private String settings(String log) {
    JsonNode group = run("group describe mailer --log " + log).json().getFirst();
    return group.get("filter") + " " + group.get("attempts");
  }

  private Cli.Result run(String command) {
    Cli.Result result =
        cli.run((command.replace("ledger", log) + " --json --deadline=60").split(" "));
    assertThat(result.exit()).as(result.toString()).isZero();
    return result;
  }

  private String shell(String script) throws Exception {
    return new DocumentedCommands(directory)
        .run(script.replace("ledger", log), Map.of("VARVE_TARGET", cli.variable("VARVE_TARGET")));
  }
}
