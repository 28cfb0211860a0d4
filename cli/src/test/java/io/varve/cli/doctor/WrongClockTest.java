package io.varve.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.cli.CliNodes;
import io.varve.testing.Eventually;
import io.varve.testing.nodes.TestCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests a clock that is a year ahead, in a cluster and on a single node. */
@Timeout(180)
@Tag("integration")
class WrongClockTest {
  private static final InstantSource AHEAD =
      InstantSource.offset(InstantSource.system(), Duration.ofDays(365));

  @TempDir Path directory;
  private final Set<String> wrong = new HashSet<>(Set.of("node-1"));

  private TestCluster cluster(int nodes) {
    return TestCluster.whole(
        directory,
        nodes,
        config -> {
          if (wrong.contains(config.nodeId())) {
            config.pipelineBuilder().clock(AHEAD);
          }
        });
  }

  private static Instant recordedTimeOfAnAppend(Cli cli) {
    JsonNode appended =
        cli.run("append", "--source=s", "--type=T", "--deadline=60", "--json").done();
    return Instant.parse(appended.get("recorded").asString());
  }

  @Test
  void leaderWithClockAheadRecordsMajorityTime() {
    try (TestCluster cluster = cluster(3).start().awaitReady()) {
      Cli cli = new Cli().with("VARVE_TARGET", cluster.target());
      cli.run("cluster", "transfer-leader", "node-1", "--deadline=60", "--json").done();

      assertThat(recordedTimeOfAnAppend(cli)).isBefore(Instant.now().plusSeconds(60));
      assertThat(cluster.awaitLeader()).isEqualTo("node-1");
      assertThat(cli.run("doctor", "--deadline=60").out())
          .contains("when a majority's showed", "runbook.md#a-clock-was-ahead");
    }
  }

  @Test
  void futureRecordedTimeIsReportedAndBlocksPointInTimeRestore() throws Exception {
    try (TestCluster cluster = cluster(1).start().awaitReady();
        CliNodes restored = new CliNodes(directory)) {
      Cli cli = new Cli().with("VARVE_TARGET", cluster.target());
      recordedTimeOfAnAppend(cli);
      cluster.stop();
      wrong.clear();
      cluster.start().awaitReady();
      Instant point = Instant.now();
      assertThat(recordedTimeOfAnAppend(cli)).isAfter(point.plus(Duration.ofDays(364)));

      Cli.Result doctor = cli.run("doctor", "--deadline=60");
      assertThat(doctor.exit()).isOne();
      assertThat(doctor.out()).contains("recorded in the future", "runbook.md#a-clock-was-ahead");

      String backups = directory.resolve("backups").toString();
      cli.run("backup", backups, "--json").done();
      assertThat(lastBackup(cluster.adminAddress("node-1")))
          .isBetween(point.getEpochSecond(), Instant.now().getEpochSecond());

      Cli.Result refused =
          cli.run("restore", backups, "--config=" + restored.config(0), "--until-time=" + point);
      assertThat(refused.exit()).isOne();
      assertThat(refused.err()).contains("a clock was wrong", "Use --until-position");
    }
  }

  @Test
  void futureRecordedTimeInTenantLogBlocksPointInTimeRestore() throws Exception {
    wrong.clear();
    try (TestCluster cluster = cluster(1).start().awaitReady();
        CliNodes restored = new CliNodes(directory)) {
      Cli cli = new Cli().with("VARVE_TARGET", cluster.target());
      cli.run("log", "create", "tenant", "--deadline=60", "--json").done();
      cluster.stop();
      wrong.add("node-1");
      cluster.start().awaitReady();
      cli.run("append", "--log=tenant", "--source=s", "--type=T", "--deadline=60", "--json").done();
      cluster.stop();
      wrong.clear();
      cluster.start().awaitReady();
      Instant point = Instant.now();
      String backups = directory.resolve("backups").toString();
      cli.run("backup", backups, "--json").done();

      Cli.Result refused =
          cli.run("restore", backups, "--config=" + restored.config(0), "--until-time=" + point);

      assertThat(refused.exit()).isOne();
      assertThat(refused.err()).contains("the newest event of tenant", "a clock was wrong");
    }
  }

  private static long lastBackup(String adminAddress) {
    return AdminResponses.ask(adminAddress, adminAddress, Optional.empty(), Eventually.TIMEOUT)
        .orElseThrow()
        .metrics()
        .lines()
        .filter(line -> line.startsWith("varve_backup_last_success_time_seconds "))
        .mapToLong(line -> (long) Double.parseDouble(line.substring(line.indexOf(' '))))
        .sum();
  }
}
