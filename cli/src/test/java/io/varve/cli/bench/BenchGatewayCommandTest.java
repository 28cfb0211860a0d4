package io.varve.cli.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.cli.SharedCluster;
import io.varve.gateway.Gateway;
import io.varve.gateway.GatewayConfig;
import io.varve.gateway.identity.Grants;
import io.varve.gateway.identity.IdentityOptions;
import io.varve.testing.Eventually;
import io.varve.testing.Ports;
import io.varve.testing.nodes.TestCluster;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

@ExtendWith(SharedCluster.class)
@Tag("integration")
class BenchGatewayCommandTest {

  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({"keys, 1", "open, 5"})
  void jsonReportHasExactlyTheExpectedFields(
      String mode, int events, TestCluster cluster, Cli cli) {
    long before = head(cli);
    IdentityOptions identity =
        mode.equals("open") ? IdentityOptions.open() : keys(Grants.everything());
    try (Gateway gateway = gateway(cluster, identity)) {
      Cli.Result result =
          cli.run(
              "bench",
              "gateway",
              "--http",
              gateway.uri().toString(),
              "--in-flight",
              "4",
              "--size",
              "64",
              "--events-per-append",
              Integer.toString(events),
              "--followers",
              "3",
              "--seconds",
              "2",
              "--warmup",
              "0.5",
              "--json");

      assertThat(result.err()).isEmpty();
      assertThat(result.exit()).isZero();
      JsonNode answer = result.onlyJson();
      assertThat(answer.properties())
          .extracting(Map.Entry::getKey)
          .containsExactly(
              "scenario",
              "in_flight",
              "size",
              "ops_per_s",
              "events_per_s",
              "p50_us",
              "p99_us",
              "p999_us",
              "max_us",
              "errors",
              "conflicts",
              "delivery_p50_us",
              "delivery_p99_us");
      assertThat(answer.get("scenario").asString()).isEqualTo("gateway");
      assertThat(answer.get("in_flight").asInt()).isEqualTo(4);
      assertThat(answer.get("size").asInt()).isEqualTo(64);
      assertThat(answer.get("ops_per_s").asLong()).isPositive();
      assertThat(answer.get("events_per_s").asDouble() / answer.get("ops_per_s").asDouble())
          .isBetween(events * 0.7, events * 1.3);
      assertThat(
              List.of(
                  answer.get("p50_us"),
                  answer.get("p99_us"),
                  answer.get("p999_us"),
                  answer.get("max_us")))
          .extracting(JsonNode::asLong)
          .isSorted()
          .allMatch(micros -> micros > 0);
      assertThat(answer.get("delivery_p50_us").asLong()).isPositive();
      assertThat(answer.get("delivery_p99_us").asLong())
          .isGreaterThanOrEqualTo(answer.get("delivery_p50_us").asLong());
      assertThat(answer.get("errors").asInt()).isZero();
      assertThat(answer.get("conflicts").asInt()).isZero();
      assertThat(head(cli) - before).isGreaterThan(answer.get("events_per_s").asLong());
    }
  }

  @Test
  void eachClientAppendsUnderItsGrantedPrefix(TestCluster cluster, Cli cli) {
    long before = head(cli);
    IdentityOptions identity = keys(new Grants(List.of("b/{client}/"), List.of("b/{client}/")));
    try (Gateway gateway = gateway(cluster, identity)) {
      assertThat(
              cli.run(
                      "bench",
                      "gateway",
                      "--http",
                      gateway.uri().toString(),
                      "--in-flight",
                      "2",
                      "--events-per-append",
                      "3",
                      "--followers",
                      "0",
                      "--seconds",
                      "0.5",
                      "--warmup",
                      "0")
                  .exit())
          .isZero();
    }
    for (JsonNode event : benchEvents(cli, before)) {
      assertThat(event.get("source").asString())
          .startsWith("b/" + event.get("clientId").asString() + "/bench-");
    }
    assertThat(committedPerClient(cli, before))
        .hasSize(2)
        .allSatisfy((client, n) -> assertThat(n % 3).isZero());
  }

  /** Clients resume where they stopped, and resent events are committed once. */
  @Tag("extended")
  @Test
  void gatewayRestartCausesErrorsButNoGapsOrDuplicates(TestCluster cluster, Cli cli)
      throws Exception {
    long before = head(cli);
    IdentityOptions identity = keys(Grants.everything());
    int port = Ports.reserve();
    Cli.Running bench;
    try (Gateway first =
        Gateway.start(
            config(cluster, identity).toBuilder().listen(Ports.awaitFree(port)).build())) {
      bench =
          cli.start(
              "bench",
              "gateway",
              "--http",
              first.uri().toString(),
              "--in-flight",
              "3",
              "--followers",
              "2",
              "--seconds",
              "15",
              "--rate",
              "20",
              "--warmup",
              "0",
              "--json");
      Eventually.holds(
          () -> committedPerClient(cli, before).size() == 3 || bench.result().isDone());
      assertThat(bench.result()).as(bench::err).isNotDone();
    }
    InetSocketAddress again = Ports.awaitFree(port);
    long between = head(cli);
    try (Gateway second =
        Gateway.start(config(cluster, identity).toBuilder().listen(again).build())) {
      Eventually.holds(() -> head(cli) > between || bench.result().isDone());
      Cli.Result result = bench.result().get(60, TimeUnit.SECONDS);

      assertThat(second.port()).isEqualTo(port);
      assertThat(result.exit()).as(result.err()).isZero();
      assertThat(result.onlyJson().get("errors").asLong()).isPositive();
    }
    assertThat(committedPerClient(cli, before)).hasSize(3);
  }

  @Test
  void textReportShowsThroughputLatencyAndErrors(TestCluster cluster, Cli cli) {
    try (Gateway gateway = gateway(cluster, IdentityOptions.open())) {
      assertThat(
              cli.run(
                      "bench",
                      "gateway",
                      "--http",
                      gateway.uri().toString(),
                      "--in-flight",
                      "1",
                      "--followers",
                      "1",
                      "--seconds",
                      "0.5",
                      "--warmup",
                      "0")
                  .out())
          .contains(" pushes/s (")
          .contains(" deliveries/s to 1 followers, ms: p50 ")
          .contains("latency ms: p50 ")
          .contains("errors 0, conflicts 0");
    }
  }

  @Test
  void disabledSelfRegistrationAndMissingReadGrantAreReported(TestCluster cluster, Cli cli) {
    try (Gateway gateway =
        gateway(cluster, keys(Grants.everything()).toBuilder().selfRegistration(false).build())) {
      Cli.Result result = cli.run("bench", "gateway", "--http", gateway.uri().toString());

      assertThat(result.exit()).isEqualTo(1);
      assertThat(result.err())
          .startsWith(
              "varve: the gateway refused to issue a token to this client: 403 CLIENT_UNKNOWN: ")
          .contains("self-registration is disabled");
    }
    try (Gateway gateway = gateway(cluster, keys(new Grants(List.of("mine/"), List.of("mine/"))))) {
      Cli.Result result = cli.run("bench", "gateway", "--http", gateway.uri().toString());

      assertThat(result.exit()).isEqualTo(1);
      assertThat(result.err()).contains("set 'identity.read'").contains("or --followers 0");
    }
  }

  @Test
  void unreachableOrNonGatewayAddressIsReported(TestCluster cluster, Cli cli) throws Exception {
    int nobody = Ports.reserve();

    Cli.Result nothing = cli.run("bench", "gateway", "--http", "http://127.0.0.1:" + nobody);
    Cli.Result node =
        cli.run("bench", "gateway", "--http", "http://" + cluster.adminAddress("node-1"));

    assertThat(nothing.exit()).isEqualTo(4);
    assertThat(nothing.err()).contains("cannot reach a gateway at http://127.0.0.1:" + nobody);
    assertThat(node.exit()).isEqualTo(1);
    assertThat(node.err()).contains("is not a Varve gateway: 404");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--http 127.0.0.1:4709",
        "--http http://127.0.0.1:4709/canvas/",
        "--http ftp://h",
        "--followers -1",
        "--in-flight 0",
        "--size 1048576 --events-per-append 5",
        "--seconds 0",
        "--deadline 0"
      })
  void invalidFlagValueIsUsageError(String flags, Cli cli) {
    assertThat(cli.run(("bench gateway " + flags).split(" ", -1)).exit()).isEqualTo(2);
  }

  private IdentityOptions keys(Grants grants) {
    return IdentityOptions.keys(directory.resolve("keys.json")).toBuilder()
        .createSigningKeys(true)
        .selfRegistration(true)
        .defaultGrants(grants.allowing(List.of("Measured"), List.of("run", "sourceType")))
        .build();
  }

  private static Gateway gateway(TestCluster cluster, IdentityOptions identity) {
    return Gateway.start(config(cluster, identity));
  }

  private static GatewayConfig config(TestCluster cluster, IdentityOptions identity) {
    return GatewayConfig.of(cluster.targets(), identity).toBuilder()
        .drain(Duration.ofSeconds(1))
        .build();
  }

  private static List<JsonNode> benchEvents(Cli cli, long after) {
    return cli.run(
            "read",
            "--json",
            "--from",
            Long.toString(after + 1),
            "--filter",
            "{\"anyOf\":[{\"sourceType\":\"Bench\"}]}")
        .json();
  }

  /**
   * Counts each client's committed events, and asserts that their sequence numbers are consecutive.
   */
  private static Map<String, Long> committedPerClient(Cli cli, long after) {
    Map<String, Long> last = new HashMap<>();
    for (JsonNode event : benchEvents(cli, after)) {
      String client = event.get("clientId").asString();
      assertThat(event.get("clientSeq").asLong()).isEqualTo(last.getOrDefault(client, 0L) + 1);
      last.merge(client, 1L, Long::sum);
    }
    return last;
  }

  private static long head(Cli cli) {
    return cli.run("head", "--json").onlyJson().get("head").asLong();
  }
}
