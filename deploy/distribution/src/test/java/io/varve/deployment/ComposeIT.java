package io.varve.deployment;

import static io.varve.testing.Manual.snippet;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.faults.CallersProcess;
import io.varve.testing.Checkout;
import io.varve.testing.Eventually;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.ObjectMapper;

/**
 * Follows docs/containers.md with the machine's Compose and Prometheus, then breaks each node under
 * load: no call fails or takes 5 s. Prometheus answers every query of the dashboard; Grafana itself
 * is not started.
 */
@Timeout(1_200)
@Tag("system")
class ComposeIT {

  private static final List<String> NODES = List.of("node-1", "node-2", "node-3");
  private static final ObjectMapper JSON = new ObjectMapper();

  /**
   * Avoids image pulls and external DNS lookups, and disables Grafana, whose queries the test runs
   * itself.
   */
  private static final String OVERRIDE =
      """
      services:
        node-1: &here {image: "%s", dns: 127.0.0.1}
        node-2: *here
        node-3: *here
        gateway-1: *here
        gateway-2: *here
        grafana: {profiles: [never]}
        prometheus:
          <<: *here
          entrypoint: prometheus --config.file=/etc/prometheus/prometheus.yml --storage.tsdb.path=/var/lib/varve
          healthcheck: {disable: true}
          volumes: [/usr/bin/prometheus:/usr/bin/prometheus:ro]
      """;

  private final HttpClient http = HttpClient.newHttpClient();
  private final Map<String, String> containers = new HashMap<>();
  private ContainerWorkspace place;

  @BeforeEach
  void prepare(@TempDir Path directory) throws IOException {
    place = new ContainerWorkspace(directory);
    Files.writeString(directory.resolve("override.yaml"), OVERRIDE.formatted(place.image));
  }

  @AfterEach
  void end() {
    if (place != null) {
      place.close();
    }
  }

  private String compose() {
    return "docker-compose --project-name "
        + place.name
        + " --file deploy/compose.yaml --file override.yaml";
  }

  private String runBlock(String block) {
    return place.run(block.replace("docker compose --file deploy/compose.yaml", compose()));
  }

  @Test
  void securedClusterServesThroughPartitionKillAndRestartOfEachNode() throws Exception {
    assertThat(snippet("compose-build")).contains("docker build");
    try {
      runBlock(snippet("compose-up"));
      for (String service : List.of("node-1", "node-2", "node-3", "gateway-1", "gateway-2")) {
        containers.put(service, place.run(compose() + " ps --quiet " + service));
        Engine.awaitHealth(containers.get(service), "healthy");
      }
      assertThat(runBlock(snippet("compose-append")))
          .contains("appended at position", "leader node-");
      assertThat(
              place.run(
                  ". deploy/secrets/administrator.sh; ! VARVE_TOKEN= ./varve head --target localhost:4520"))
          .contains("requires an access token");
      // The dashboard's panels of groups are empty until there is one.
      varve("group", "create", "watched");
      String token = varve("access", "create", "service", "--rights", "read,append");
      try (CallersProcess service =
          place.service(
              place.name + "_default",
              "node-1:4520,node-2:4520,node-3:4520",
              "deploy/secrets/client",
              token)) {
        assertMonitored();
        NODES.forEach(this::partitionKillAndRestart);
        service.assertUndisturbed();
      }
      varve("verify");
    } finally {
      Files.writeString(
          Path.of("target", "compose.log"), place.run(compose() + " logs --no-color"));
      runBlock(snippet("compose-down"));
    }
  }

  private String varve(String... words) {
    return place.run(
        "docker exec "
            + containers.get("node-1")
            + " varve --deadline 60 "
            + String.join(" ", words));
  }

  private void partitionKillAndRestart(String node) {
    String container = containers.get(node);
    String network = place.name + "_default";
    // The loss of a leader is what callers notice most.
    varve("cluster", "transfer-leader", node);
    System.out.println(Instant.now() + ": cutting off " + node);
    Engine.docker("network", "disconnect", network, container);
    Engine.awaitHealth(container, "unhealthy");
    Engine.docker("network", "connect", "--alias", node, network, container);
    Engine.awaitHealth(container, "healthy");

    varve("cluster", "transfer-leader", node);
    System.out.println(Instant.now() + ": killing " + node);
    Engine.docker("kill", container);
    assertThat(Engine.docker("wait", container)).isEqualTo("137");
    Engine.docker("start", container);
    Engine.awaitHealth(container, "healthy");

    System.out.println(Instant.now() + ": restarting " + node);
    Engine.docker("stop", container);
    assertThat(Engine.docker("wait", container)).isEqualTo("0");
    Engine.docker("start", container);
    Engine.awaitHealth(container, "healthy");
  }

  /** Asserts that every dashboard query returns data, and that every metric in an alert exists. */
  private void assertMonitored() throws IOException {
    Path monitoring = Checkout.file("deploy/monitoring");
    List<String> queries = new ArrayList<>(List.of("sum(up) == 5"));
    queries.addAll(
        JSON.readTree(monitoring.resolve("dashboard.json").toFile()).findValuesAsString("expr"));
    Pattern.compile("varve_\\w+")
        .matcher(Files.readString(monitoring.resolve("alerts.yaml")))
        .results()
        .map(MatchResult::group)
        // Only a standby exports it; see StandbyPageTest.
        .filter(metric -> !metric.equals("varve_standby_lag_seconds"))
        .forEach(queries::add);
    for (String query : queries) {
      URI uri =
          URI.create(
              "http://127.0.0.1:9090/api/v1/query?query="
                  + URLEncoder.encode(query.replace("$__rate_interval", "1m"), UTF_8));
      Eventually.holds(
          query,
          Duration.ofMinutes(1),
          () ->
              !JSON.readTree(
                      http.send(
                              HttpRequest.newBuilder(uri).build(),
                              HttpResponse.BodyHandlers.ofString())
                          .body())
                  .at("/data/result")
                  .isEmpty());
    }
    System.out.println(queries.size() + " queries found something");
  }
}
