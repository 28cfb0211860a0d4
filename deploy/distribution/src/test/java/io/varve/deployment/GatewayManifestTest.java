package io.varve.deployment;

import static io.varve.testing.Checkout.ROOT;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.config.ConfigKey;
import io.varve.config.MemoryBudget;
import io.varve.gateway.GatewayConfig;
import io.varve.gateway.GatewayConfigFile;
import io.varve.gateway.identity.IdentityMode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Renders {@code k8s/kustomize/base} with {@code kubectl kustomize}, and checks that the gateways'
 * objects are consistent with each other, the nodes, the image and the configuration.
 */
@Tag("system")
class GatewayManifestTest {

  private static Manifest gateway = Manifest.empty();
  private static Manifest base = Manifest.empty();

  @TempDir Path directory;

  @BeforeAll
  static void render() throws IOException, InterruptedException {
    base = Manifest.rendered("kubectl kustomize k8s/kustomize/base");
    gateway = base.select("varve-gateway");
  }

  @Test
  void rendersDeploymentServiceConfigMapAndDisruptionBudget() {
    assertThat(gateway.objects())
        .extracting(object -> object.path("kind").asString())
        .containsExactlyInAnyOrder(
            "Deployment", "Service", "ConfigMap", "PodDisruptionBudget", "NetworkPolicy");
    assertThat(deployment().at("/spec/replicas").asInt()).isGreaterThan(1);
    assertThat(gateway.only("PodDisruptionBudget").at("/spec/maxUnavailable").asInt()).isEqualTo(1);
  }

  @Test
  void selectorsMatchGatewayPodsButNotNodes() {
    JsonNode labels = deployment().at("/spec/template/metadata/labels");
    assertThat(labels).isNotEmpty();
    for (JsonNode object : gateway.objects()) {
      switch (object.path("kind").asString()) {
        case "Service" -> assertThat(object.at("/spec/selector")).isEqualTo(labels);
        case "Deployment", "PodDisruptionBudget" ->
            assertThat(object.at("/spec/selector/matchLabels")).isEqualTo(labels);
        case "NetworkPolicy" ->
            assertThat(object.at("/spec/podSelector/matchLabels")).isEqualTo(labels);
        default -> assertThat(object.path("kind").asString()).isEqualTo("ConfigMap");
      }
    }
    assertThat(
            pod()
                .at(
                    "/affinity/podAntiAffinity/preferredDuringSchedulingIgnoredDuringExecution"
                        + "/0/podAffinityTerm/labelSelector/matchLabels"))
        .isEqualTo(labels);
    assertThat(base.only("StatefulSet").at("/spec/template/metadata/labels")).isNotEqualTo(labels);
  }

  @Test
  void configTargetsEveryNode() throws IOException {
    GatewayConfig config = config();
    JsonNode nodes = base.only("StatefulSet");
    String name = nodes.at("/metadata/name").asString();
    String service = nodes.at("/spec/serviceName").asString();
    List<String> addresses = new ArrayList<>();
    for (int pod = 0; pod < nodes.at("/spec/replicas").asInt(); pod++) {
      addresses.add(name + "-" + pod + "." + service + ":");
    }
    JsonNode ports = nodes.at("/spec/template/spec/containers/0/ports");

    assertThat(config.targets())
        .containsExactlyElementsOf(
            addresses.stream().map(address -> address + port(ports, "grpc")).toList());
    assertThat(config.admin())
        .containsExactlyElementsOf(
            addresses.stream().map(address -> address + port(ports, "admin")).toList());
    assertThat(config.identity().mode()).isEqualTo(IdentityMode.KEYS);
    assertThat(config.identity().createSigningKeys()).isFalse();
  }

  @Test
  void probesAndServiceUseListenPort() throws IOException {
    GatewayConfig config = config();
    assertThat(config.listen().getAddress().isAnyLocalAddress()).isTrue();
    assertThat(config.listen().getPort()).isEqualTo(4580);
    assertThat(port(container().path("ports"), "http")).isEqualTo(4580);
    assertThat(container().at("/livenessProbe/httpGet/path").asString()).isEqualTo("/live");
    assertThat(container().at("/startupProbe/httpGet/path").asString()).isEqualTo("/live");
    assertThat(container().at("/readinessProbe/httpGet/path").asString()).isEqualTo("/ready");
    for (String probe : List.of("startupProbe", "livenessProbe", "readinessProbe")) {
      assertThat(container().at("/" + probe + "/httpGet/port").asString()).isEqualTo("http");
    }
    // A gateway takes up to 2 s to find out that no node answers.
    assertThat(container().at("/readinessProbe/timeoutSeconds").asInt()).isGreaterThan(2);
    assertThat(gateway.only("Service").at("/spec/ports/0/targetPort").asString()).isEqualTo("http");
  }

  @Test
  void manifestMatchesDockerfile() throws IOException {
    String image = Files.readString(ROOT.resolve("deploy/Dockerfile"));

    assertThat(image)
        .containsPattern("(?m)^EXPOSE .*\\b4580 4582$")
        .contains("USER 10001:10001\n")
        .contains("ENTRYPOINT [\"/opt/varve/varve\"]\n");
    assertThat(pod().at("/securityContext/runAsUser").asInt()).isEqualTo(10001);
    assertThat(pod().at("/securityContext/fsGroup").asInt()).isEqualTo(10001);
    assertThat(container().path("image"))
        .isEqualTo(base.only("StatefulSet").at("/spec/template/spec/containers/0/image"));
    assertThat(container().path("args"))
        .extracting(JsonNode::asString)
        .containsExactly("gateway", "--config", "/etc/varve/gateway.yaml");
  }

  @Test
  void configAndSigningKeysAreMounted() throws IOException {
    JsonNode config = gateway.only("ConfigMap");
    Path keys = config().identity().signingKeys().orElseThrow();

    assertThat(container().path("volumeMounts"))
        .extracting(
            mount -> mount.path("name").asString() + "=" + mount.path("mountPath").asString())
        .containsExactly(
            "config=/etc/varve",
            "keys=" + keys.getParent(),
            "tmp=/tmp",
            "tls=/etc/varve-tls",
            "trust=/etc/varve-trust");
    assertThat(config.at("/metadata/name").asString()).matches("varve-gateway-[a-z0-9]+");
    assertThat(pod().path("volumes"))
        .anyMatch(volume ->
            volume.at("/name").asString().equals("config")
                && volume.at("/configMap/name").equals(config.at("/metadata/name")))
        .anyMatch(volume ->
            volume.at("/name").asString().equals("keys")
                && volume.at("/secret/secretName").asString().equals("varve-gateway-keys"));
  }

  @Test
  void metricsAreScrapedFromTheAdminPortWithACertificate() throws Exception {
    JsonNode endpoint =
        Manifest.rendered("kubectl kustomize k8s/kustomize/monitoring")
            .named("ServiceMonitor", "varve-gateway")
            .at("/spec/endpoints/0");

    assertThat(endpoint.path("port").asString()).isEqualTo("admin");
    assertThat(endpoint.at("/tlsConfig/cert/secret/name").asString()).isEqualTo("varve-client-tls");
    assertThat(gateway.only("Service").findValuesAsString("targetPort")).contains("admin");
    assertThat(container().at("/env/0/value").asString())
        .isEqualTo("0.0.0.0:" + port(container().path("ports"), "admin"));
    assertThat(GatewayConfigFile.keys())
        .extracting(ConfigKey::variable)
        .containsAll(
            container().path("env").valueStream().map(one -> one.path("name").asString()).toList());
  }

  @Test
  void terminationGracePeriodExceedsDrainTime() throws IOException {
    // Streams are handed over, then in-flight requests finish. Each phase may take the drain
    // timeout.
    Duration maxShutdown = config().drain().multipliedBy(2).plusSeconds(1);

    assertThat(pod().path("terminationGracePeriodSeconds").asLong())
        .isGreaterThan(maxShutdown.toSeconds());
  }

  @Test
  void podRunsWithLeastPrivilege() {
    assertThat(pod().at("/securityContext/runAsNonRoot").asBoolean()).isTrue();
    JsonNode context = container().path("securityContext");
    assertThat(context.path("allowPrivilegeEscalation").asBoolean(true)).isFalse();
    assertThat(context.path("readOnlyRootFilesystem").asBoolean()).isTrue();
    assertThat(context.at("/capabilities/drop/0").asString()).isEqualTo("ALL");
    assertThat(pod().path("automountServiceAccountToken").asBoolean(true)).isFalse();
    assertThat(pod().path("enableServiceLinks").asBoolean(true)).isFalse();
  }

  private GatewayConfig config() throws IOException {
    Path file = directory.resolve("gateway.yaml");
    Files.writeString(file, gateway.only("ConfigMap").at("/data/gateway.yaml").asString());
    return GatewayConfigFile.load(
        file, GatewayConfigFile.overrides(), MemoryBudget.ofGateway(2L << 30));
  }

  private static int port(JsonNode ports, String name) {
    for (JsonNode port : ports) {
      if (port.path("name").asString().equals(name)) {
        return port.path("containerPort").asInt();
      }
    }
    throw new AssertionError("there is no port " + name);
  }

  private static JsonNode deployment() {
    return gateway.only("Deployment");
  }

  private static JsonNode pod() {
    return deployment().at("/spec/template/spec");
  }

  private static JsonNode container() {
    return pod().at("/containers/0");
  }
}
