package io.varve.cli.cluster;

import static io.varve.testing.Manual.snippet;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.varve.cli.Cli;
import io.varve.client.VarveClient;
import io.varve.client.internal.api.InternalClient;
import io.varve.node.NodeConfig;
import io.varve.proto.v1.ClusterServiceGrpc;
import io.varve.proto.v1.DescribeRequest;
import io.varve.proto.v1.DescribeResponse;
import io.varve.proto.v1.Member;
import io.varve.testing.Eventually;
import io.varve.testing.Ports;
import io.varve.testing.nodes.TestCluster;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs docs/standby.md. */
@Tag("integration")
class StandbyPageTest {
  private static final String NODE = "node-1";
  private static final String STANDBY = "standby-1";
  private static final String SUCCESSOR = "new-1";

  @TempDir Path directory;

  @Test
  void takeoverKeepsEventsReplicatedToStandby() throws IOException {
    try (TestCluster old = TestCluster.whole(directory, 1).start();
        TestCluster next =
            TestCluster.fromConfigFiles(directory, List.of(SUCCESSOR), NodeConfig::load)) {
      old.awaitReady();
      Cli cli = new Cli().with("VARVE_TARGET", old.target());
      old.addJoining(STANDBY, NODE);
      cli.run("cluster", "activate", "--json").done();
      cli.run("log", "create", "tenant-a", "--json").done();
      append(cli, "Before");
      run(snippet("standby-add"), old, STANDBY);
      old.start(STANDBY);
      append(cli, "Replicated");
      long acknowledged = System.nanoTime();
      Eventually.holds(() -> secondsSince(acknowledged) > lag(old));

      assertNotAdvertised(old);
      assertThat(cli.run("cluster", "describe").out()).contains("listener", "standby: " + STANDBY);
      assertThat(cli.run("verify").out()).contains("all 2 nodes");
      assertThat(
              cli.run("backup", directory.resolve("backups").toString(), "--json")
                  .done()
                  .path("node")
                  .asString())
          .isEqualTo(NODE);
      append(cli, "AfterBackup");
      long afterBackup = System.nanoTime();
      Eventually.holds(() -> secondsSince(afterBackup) > lag(old));

      old.stop(STANDBY);
      append(cli, "Lost");
      assertThat(cli.run("doctor", "--deadline=3").out()).contains("1 of 1 members vote");
      run(snippet("standby-stop-voters"), old, NODE);
      old.start(STANDBY);
      Eventually.holds(() -> metrics(old).contains("varve_standby_lag_seconds +Inf"));
      run(snippet("standby-backup"), old, STANDBY);
      run(snippet("standby-restore"), next, SUCCESSOR);
      next.awaitReady();

      Cli moved = new Cli().with("VARVE_TARGET", next.target());
      append(moved, "After");
      assertThat(moved.run("read", "--log=tenant-a", "--source=s", "--json").json())
          .extracting(event -> event.get("type").asString())
          .containsExactly("Before", "Replicated", "AfterBackup", "After");
      assertThat(moved.run("cluster", "describe", "--json").done().get("members")).hasSize(1);
    }
  }

  @Test
  void replacementOfAStandbyIsAStandby() {
    try (TestCluster cluster = TestCluster.whole(directory, 1).start().awaitReady();
        VarveClient client = VarveClient.builder().target(cluster.target()).build()) {
      Cli cli = new Cli().with("VARVE_TARGET", cluster.target());
      client.admin().addStandby(STANDBY, Ports.reserveAddress(), Ports.reserveAddress());
      cluster.addJoining(SUCCESSOR, NODE);
      String[] replace = {
        "cluster",
        "replace",
        STANDBY,
        SUCCESSOR,
        "--json",
        "--client-address=" + cluster.address(SUCCESSOR),
        "--peer-address=" + cluster.config(SUCCESSOR).self().peerAddress()
      };

      CompletableFuture<Cli.Result> replaced =
          CompletableFuture.supplyAsync(() -> cli.run(replace));
      Eventually.holds(() -> client.describe().members().size() == 3);
      cluster.start(SUCCESSOR);
      replaced.join().done();
      cli.run(replace).done();

      assertThat(client.describe().standbys()).containsExactly(SUCCESSOR);
    }
  }

  /** Clients of every release learn addresses from this header and this field only. */
  private static void assertNotAdvertised(TestCluster cluster) {
    try (VarveClient client = VarveClient.builder().target(cluster.address(NODE)).build()) {
      for (String address : cluster.targets()) {
        AtomicReference<Metadata> headers = new AtomicReference<>();
        DescribeResponse described =
            ClusterServiceGrpc.newBlockingStub(InternalClient.of(client).channel(address))
                .withInterceptors(
                    MetadataUtils.newCaptureMetadataInterceptor(headers, new AtomicReference<>()))
                .describe(DescribeRequest.getDefaultInstance());
        assertThat(described.getMembersList()).extracting(Member::getId).containsExactly(NODE);
        assertThat(String.valueOf(headers.get()))
            .contains("varve-members")
            .doesNotContain(cluster.address(STANDBY));
      }
    }
  }

  private void run(String block, TestCluster cluster, String machine) {
    for (String line : block.lines().toList()) {
      switch (line) {
        case "sudo systemctl disable --now varve" -> cluster.stop(machine);
        case "sudo systemctl start varve" -> cluster.start(machine);
        default -> {
          String arguments =
              line.replaceFirst("^(sudo -u varve )?varve ", "")
                  .replace("standby.example:4520", cluster.address(machine))
                  .replace("standby.example:4521", cluster.config(machine).self().peerAddress())
                  .replace("/var/lib/varve", cluster.config(machine).dataDirectory().toString())
                  .replace("/etc/varve/node.yaml", cluster.configFile(machine).toString())
                  .replace("/mnt/backups/varve", directory.resolve("backups").toString());
          Cli.Result result =
              new Cli().with("VARVE_TARGET", cluster.targets().get(0)).run(arguments.split(" "));
          assertThat(result.exit()).as("%s: %s", line, result).isZero();
        }
      }
    }
  }

  private static void append(Cli cli, String type) {
    cli.run("append", "--log=tenant-a", "--source=s", "--type", type, "--json").done();
  }

  private static double secondsSince(long nanos) {
    return (System.nanoTime() - nanos) / 1e9;
  }

  private static double lag(TestCluster cluster) throws IOException {
    Matcher sample =
        Pattern.compile("(?m)^varve_standby_lag_seconds (\\d.*)").matcher(metrics(cluster));
    return sample.find() ? Double.parseDouble(sample.group(1)) : Double.POSITIVE_INFINITY;
  }

  private static String metrics(TestCluster cluster) throws IOException {
    try (InputStream in =
        URI.create("http://" + cluster.adminAddress(STANDBY) + "/metrics").toURL().openStream()) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
  }
}
