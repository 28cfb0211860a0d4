package io.varve.cli.logs;

import static io.varve.testing.Manual.snippet;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.cli.PageCommands;
import io.varve.config.MemoryBudget;
import io.varve.gateway.GatewayConfig;
import io.varve.gateway.GatewayConfigFile;
import io.varve.testing.Eventually;
import io.varve.testing.nodes.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the examples of docs/logs.md. */
@Timeout(120)
class LogsPageTest {

  @TempDir Path directory;

  private List<String> run(Cli cli, String block) {
    return new PageCommands(directory).run(cli, block);
  }

  @Test
  void tenantLogIsCreatedLimitedCopiedDroppedAndRestored() throws IOException {
    try (TestCluster cluster =
        TestCluster.whole(directory.resolve("data"), 1).start().awaitReady()) {
      Cli cli = new Cli().with("VARVE_TARGET", cluster.target());

      List<String> made = run(cli, snippet("logs-create"));
      assertThat(made.get(2)).contains("InvoiceSent");
      assertThat(made.get(3))
          .containsPattern("tenant-acme +1 ")
          .containsPattern("tenant-birch +0 ")
          .doesNotContain("default");
      assertThat(cli.run("read").out()).doesNotContain("InvoiceSent");
      assertThat(cli.run("log", "create", "tenant-acme").out()).contains("exists");

      run(cli, snippet("logs-tokens"));
      assertThat(cli.run("access", "list").out()).containsPattern("acme .* tenant-acme");

      assertThat(run(cli, snippet("logs-limit")))
          .containsExactly("tenant-acme: appends per second up to 500, size up to 10.0 GiB\n");
      assertThat(cli.run("log", "limit", "tenant-acme", "--bytes", "0").out())
          .contains("up to 500, size unlimited");
      assertThat(cli.run("log", "limit", "tenant-birch").out()).contains("second as configured");

      run(cli, snippet("logs-export"));
      assertThat(cli.with("VARVE_LOG", "acme-copy").run("read").out()).isEqualTo(made.get(2));

      Cli.Result unasked = cli.run("log", "drop", "tenant-acme");
      assertThat(unasked.exit()).isOne();
      assertThat(unasked.err()).contains("1 events", "--confirm");
      assertThat(cli.run("backup", directory.resolve("backups").toString()).exit()).isZero();
      run(cli, snippet("logs-drop"));
      assertThat(cli.run("head", "--log", "tenant-acme").err()).contains("there is no log named");
      assertThat(cli.run("log", "describe", "tenant-acme").exit()).isOne();

      run(cli, snippet("logs-restore"));
      assertThat(cli.run("read", "--log", "tenant-acme-2", "--limit=1").out())
          .isEqualTo(made.get(2));
      String backups = directory.resolve("backups").toString();
      String[] byEvents = {
        "log", "restore", backups, "--from=tenant-acme", "--as=plain", "--spare"
      };
      assertThat(cli.run(byEvents).exit()).isZero();
      assertThat(cli.run(byEvents).out()).as("again").contains("imported nothing");
      assertThat(cli.run("read", "--log", "plain").out()).isEqualTo(made.get(2));
      assertThat(
              cli.run(
                      "log",
                      "restore",
                      backups,
                      "--from",
                      "tenant-acme",
                      "--as",
                      "acme-copy",
                      "--spare")
                  .err())
          .contains("already has other events");
      assertThat(cli.run("log", "restore", backups, "--from", "tenant-acme", "--as", "other").err())
          .contains("was dropped after that backup; --spare");
      assertThat(cli.run("log", "restore", backups, "--from", "nobody", "--as", "other").err())
          .contains("has no log named nobody");
    }
  }

  @Test
  void tenantReturnsToAnEarlierTimeWithItsTimers() throws IOException {
    try (TestCluster cluster =
        TestCluster.whole(directory.resolve("data"), 1).start().awaitReady()) {
      Cli cli = new Cli().with("VARVE_TARGET", cluster.target());
      run(cli, snippet("logs-create"));
      cli.with("VARVE_LOG", "tenant-birch");
      run(cli, "varve append --source order-1 --type OrderPlaced");
      String timer =
          run(cli, "varve timer set payment --source order-1 --type TimedOut --in 9d --json")
              .get(0);
      Instant point = Instant.parse(Cli.json(timer).get("recorded").asString());
      Eventually.holds(() -> Instant.now().isAfter(point.plusMillis(1)));
      run(cli, "varve timer cancel payment --source order-1");
      run(cli, "varve append --source order-1 --type WrongEvent");

      run(cli, snippet("logs-point-in-time").replace("2026-12-22T13:59:00Z", point.toString()));
      run(cli, "varve log drop tenant-birch --yes");

      cli.with("VARVE_LOG", "tenant-birch-2");
      assertThat(cli.run("read").out()).contains("OrderPlaced").doesNotContain("WrongEvent");
      assertThat(cli.run("timer", "list").out()).contains("TimedOut");
    }
  }

  @Test
  void documentedGatewayConfigIsValid() throws IOException {
    Path file =
        Files.writeString(directory.resolve("gateway.yaml"), snippet("logs-gateway-config"));

    GatewayConfig config =
        GatewayConfigFile.load(
            file, GatewayConfigFile.overrides(), MemoryBudget.ofGateway(1L << 30));

    assertThat(config.otherLogs()).containsExactly("tenant-");
    assertThat(config.identity().issuers().get(0).logs().templates())
        .containsExactly("tenant-{claim:org}");
  }
}
