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
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.ObjectMapper;

/**
 * Follows docs/containers.md with the machine's Compose and Prometheus. Prometheus answers every
 * query of the dashboard; Grafana itself is not started.
 */
@Timeout(1_200)
@Tag("system")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ComposeIT {

  private static final List<String> NODES = List.of("node-1", "node-2", "node-3");
  private static final List<String> SERVERS =
      List.of("node-1", "node-2", "node-3", "gateway-1", "gateway-2");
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

  @BeforeAll
  void prepare(@TempDir Path directory) throws IOException {
    place = new ContainerWorkspace(directory);
    Files.writeString(directory.resolve("override.yaml"), OVERRIDE.formatted(place.image));
  }

  @AfterAll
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

  private void withCluster(Executable test) throws Throwable {
    assertThat(snippet("compose-build")).contains("docker build");
    try {
      runBlock(snippet("compose-up"));
      for (String service : SERVERS) {
        containers.put(service, place.run(compose() + " ps --quiet " + service));
        Engine.awaitHealth(containers.get(service), "healthy");
      }
      test.execute();
    } finally {
      Files.writeString(
          Path.of("target", "compose.log"), place.run(compose() + " logs --no-color"));
      runBlock(snippet("compose-down"));
    }
  }

  /** No call fails or takes 5 s. */
  @Test
  void securedClusterServesThroughPartitionKillAndRestartOfEachNode() throws Throwable {
    withCluster(() -> {
      assertThat(runBlock(snippet("compose-append")))
          .contains("appended at position", "leader node-");
      assertTokenIsRequired();
      // The dashboard's panels of groups are empty until there is one.
      varve("group", "create", "watched");
      String token = varve("access", "create", "service", "--rights", "read,append");
      try (CallersProcess service =
          place.service(
              network("default"),
              "node-1:4520,node-2:4520,node-3:4520",
              "deploy/secrets/client",
              token)) {
        assertMonitored();
        // A partition must leave no second route.
        SERVERS.forEach(server ->
            Engine.docker("network", "disconnect", network("monitoring"), containers.get(server)));
        NODES.forEach(this::partitionKillAndRestart);
        service.assertUndisturbed();
      }
      varve("verify");
    });
  }

  @Test
  void neighbourWithoutCredentialsCanOnlyCheckHealth() throws Throwable {
    withCluster(() -> {
      assertThat(neighbourRequests("node-1:4522", "GET /ready")).contains(" 200 ");
      assertThat(neighbourRequests("gateway-1:4580", "GET /ready")).contains(" 200 ");

      for (String call : List.of("read", "append --source a --type T", "backup /tmp/backup")) {
        assertThat(neighbourRuns("! varve --tls-ca /ca.crt --target node-1:4520 " + call))
            .as(call)
            .contains("the caller presented no certificate");
      }
      assertThat(neighbourRequests("node-1:4521", "GET /")).contains("alert");
      assertThat(neighbourRequests("node-1:4522", "GET /metrics")).contains(" 403 ");
      assertThat(neighbourRequests("gateway-1:4582", "GET /metrics")).contains(" 403 ");
      assertThat(neighbourRequests("gateway-1:4580", "GET /metrics")).contains(" 404 ");
      for (String request : List.of("GET /v1/events", "POST /v1/events", "GET /v1/stats")) {
        assertThat(neighbourRequests("gateway-1:4580", request)).as(request).contains(" 401 ");
      }
      assertThat(
              neighbourRuns(
                  "! varve token get --tls-ca /ca.crt --http https://varve-gateway:4580 --key /tmp/key"))
          .contains("not registered");

      String prometheus = address(place.run(compose() + " ps --quiet prometheus"), "monitoring");
      assertQueryFindsData(prometheus, "sum(up) == 5");
      assertThat(
              neighbourRuns(
                  "timeout 5 bash -c ': >/dev/tcp/" + prometheus + "/9090' || echo unreachable"))
          .contains("unreachable");
    });
  }

  @Test
  void singleContainerServesOnlyWithAToken() {
    try {
      place.run(
          snippet("container-up")
              .replace("--name varve", "--dns 127.0.0.1 --name " + place.name)
              .replace("--volume varve:/var/lib/varve varve", place.image));
      Engine.awaitHealth(place.name, "healthy");

      assertThat(
              place.run(
                  ". deploy/secrets/administrator.sh; ./varve append --target localhost:4520 --source a --type T"))
          .contains("appended at position");
      assertTokenIsRequired();
    } finally {
      Engine.docker("rm", "--force", "--volumes", place.name);
    }
  }

  private void assertTokenIsRequired() {
    assertThat(
            place.run(
                ". deploy/secrets/administrator.sh; ! VARVE_TOKEN= ./varve head --target localhost:4520"))
        .contains("requires an access token");
  }

  /** Runs a script in a container on the Compose network that has only the CA's certificate. */
  private String neighbourRuns(String script) {
    return Engine.docker(
        "run",
        "--rm",
        "--no-healthcheck",
        "--dns=127.0.0.1",
        "--network=" + network("default"),
        "--add-host=varve-gateway:" + address(containers.get("gateway-1"), "default"),
        "--volume=" + place.directory.resolve("deploy/secrets/client/ca.crt") + ":/ca.crt:ro",
        "--entrypoint=bash",
        place.image,
        "-c",
        script);
  }

  /** Returns the response to an HTTPS request, or OpenSSL's error. */
  private String neighbourRequests(String address, String request) {
    return neighbourRuns(
        """
        printf '%s HTTP/1.1\\r\\nHost: varve\\r\\nContent-Length: 0\\r\\nConnection: close\\r\\n\\r\\n' |
          openssl s_client -quiet -connect %s || true
        """
            .formatted(request, address));
  }

  private String network(String name) {
    return place.name + "_" + name;
  }

  private String address(String container, String network) {
    return Engine.docker(
        "inspect",
        "--format={{(index .NetworkSettings.Networks \"" + network(network) + "\").IPAddress}}",
        container);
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
    String network = network("default");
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
    List<String> queries =
        new ArrayList<>(
            JSON.readTree(monitoring.resolve("dashboard.json").toFile())
                .findValuesAsString("expr"));
    Pattern.compile("varve_\\w+")
        .matcher(Files.readString(monitoring.resolve("alerts.yaml")))
        .results()
        .map(MatchResult::group)
        // Only a standby exports it; see StandbyPageTest.
        .filter(metric -> !metric.equals("varve_standby_lag_seconds"))
        .forEach(queries::add);
    String prometheus = address(place.run(compose() + " ps --quiet prometheus"), "monitoring");
    queries.forEach(query -> assertQueryFindsData(prometheus, query));
    System.out.println(queries.size() + " queries found something");
  }

  private void assertQueryFindsData(String prometheus, String query) {
    URI uri =
        URI.create(
            "http://%s:9090/api/v1/query?query=%s"
                .formatted(
                    prometheus, URLEncoder.encode(query.replace("$__rate_interval", "1m"), UTF_8)));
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
}
