package io.varve.deployment;

import static io.varve.testing.Checkout.ROOT;
import static io.varve.testing.Manual.snippet;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.config.HostAndPort;
import io.varve.node.NodeConfig;
import io.varve.node.config.JoinConfig;
import io.varve.node.config.MemberConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Renders {@code k8s/kustomize/base} with {@code kubectl kustomize}, and checks that the nodes'
 * objects are consistent with each other and with the image.
 */
@Tag("system")
class KubernetesManifestTest {

  private static final String RENDER = "kubectl kustomize k8s/kustomize/base";

  private static Manifest manifest = Manifest.empty();

  @TempDir Path directory;

  @BeforeAll
  static void render() throws IOException, InterruptedException {
    manifest = Manifest.rendered(RENDER).select("varve|varve-nodes");
  }

  /** Places the overlay beside a copy of the manifests, as the manual instructs. */
  @Test
  void documentedOverlaySetsImageOfAllPods() throws IOException, InterruptedException {
    assertThat(ROOT.resolve("docs/kustomize.md")).content().contains("`mine/kustomization.yaml`");
    try (Stream<Path> files = Files.walk(ROOT.resolve("k8s"))) {
      for (Path file : files.toList()) {
        Files.copy(file, directory.resolve(ROOT.relativize(file).toString()));
      }
    }
    Path mine = Files.createDirectory(directory.resolve("mine"));
    Files.writeString(mine.resolve("kustomization.yaml"), snippet("kustomize-overlay"));

    Manifest rendered = Manifest.rendered("kubectl kustomize " + mine);

    for (String kind : List.of("StatefulSet", "Deployment", "Job", "CronJob")) {
      assertThat(rendered.only(kind).findValuesAsString("image"))
          .isNotEmpty()
          .containsOnly("registry.example.com/varve:1");
    }
  }

  @Test
  void rendersStatefulSetServicesConfigMapAndDisruptionBudget() {
    assertThat(manifest.objects())
        .extracting(object -> object.path("kind").asString())
        .containsExactlyInAnyOrder(
            "StatefulSet",
            "Service",
            "Service",
            "ConfigMap",
            "PodDisruptionBudget",
            "NetworkPolicy");
  }

  @Test
  void configuredMembersMatchPods() throws IOException {
    int replicas = statefulSet().path("spec").path("replicas").asInt();
    String name = statefulSet().path("metadata").path("name").asString();
    String service = statefulSet().path("spec").path("serviceName").asString();
    assertThat(replicas).isEqualTo(3);

    for (int pod = 0; pod < replicas; pod++) {
      String id = name + "-" + pod;
      NodeConfig config = config(id);

      assertThat(config.nodeId()).isEqualTo(id);
      assertThat(config.members()).hasSize(replicas);
      assertThat(config.members().get(pod).id()).isEqualTo(id);
      assertThat(config.members().get(pod).clientAddress()).isEqualTo(id + "." + service + ":4520");
      assertThat(config.members().get(pod).peerAddress()).isEqualTo(id + "." + service + ":4521");
      assertThat(config.listen().text()).isEqualTo("0.0.0.0:4520");
      // The pod's own DNS name may still resolve to its predecessor's address.
      assertThat(config.peerListen()).map(HostAndPort::text).contains("0.0.0.0:4521");
    }
    assertThat(container().path("env").get(0).path("name").asString()).isEqualTo("VARVE_NODE_ID");
    assertThat(container().at("/env/0/valueFrom/fieldRef/fieldPath").asString())
        .isEqualTo("metadata.name");
  }

  /** After scaling up, the StatefulSet has pods that are not configured members. */
  @Test
  void additionalPodsAreConfiguredToJoin() throws IOException {
    Map<String, String> environment = new HashMap<>();
    for (JsonNode variable : container().path("env")) {
      // The certificates exist only in the pod.
      if (variable.has("value") && !variable.path("name").asString().startsWith("VARVE_TLS_")) {
        environment.put(
            variable.path("name").asString(),
            variable
                .path("value")
                .asString()
                .replace("$(VARVE_NODE_ID)", "varve-3")
                .replace("$(POD_NAMESPACE)", "shop"));
      }
    }
    Path file = Files.writeString(directory.resolve("varve.yaml"), configText());

    NodeConfig config =
        NodeConfig.load(
            file, NodeConfig.overrides().environment(environment).set("nodeId=varve-3"));

    assertThat(config.api().clientDomain()).isEqualTo("shop.svc");
    JoinConfig joining = config.joining().orElseThrow();
    assertThat(joining.self())
        .isEqualTo(
            new MemberConfig("varve-3", "varve-3.varve-nodes:4521", "varve-3.varve-nodes:4520"));
    assertThat(joining.contacts())
        .isEqualTo(config.members().stream().map(MemberConfig::clientAddress).toList());
  }

  @Test
  void podsStartInParallelAndResolveBeforeReady() {
    String name = statefulSet().path("spec").path("serviceName").asString();
    JsonNode service = manifest.named("Service", name).path("spec");

    assertThat(service.path("clusterIP").asString()).isEqualTo("None");
    assertThat(service.path("publishNotReadyAddresses").asBoolean()).isTrue();
    assertThat(statefulSet().at("/spec/podManagementPolicy").asString()).isEqualTo("Parallel");
  }

  @Test
  void selectorsMatchPodLabels() {
    JsonNode labels = podLabels();
    for (JsonNode object : manifest.objects()) {
      switch (object.path("kind").asString()) {
        case "Service" -> assertThat(object.at("/spec/selector")).isEqualTo(labels);
        case "StatefulSet", "PodDisruptionBudget" ->
            assertThat(object.at("/spec/selector/matchLabels")).isEqualTo(labels);
        case "NetworkPolicy" ->
            assertThat(object.at("/spec/podSelector/matchLabels")).isEqualTo(labels);
        default -> assertThat(object.path("kind").asString()).isEqualTo("ConfigMap");
      }
    }
    assertThat(
            pod()
                .at(
                    "/affinity/podAntiAffinity/requiredDuringSchedulingIgnoredDuringExecution"
                        + "/0/labelSelector/matchLabels"))
        .isEqualTo(labels);
    assertThat(manifest.named("PodDisruptionBudget", "varve").at("/spec/maxUnavailable").asInt())
        .isEqualTo(1);
  }

  @Test
  void probesUseAdminPort() throws IOException {
    assertThat(container().at("/livenessProbe/httpGet/path").asString()).isEqualTo("/live");
    assertThat(container().at("/startupProbe/httpGet/path").asString()).isEqualTo("/live");
    assertThat(container().at("/readinessProbe/httpGet/path").asString()).isEqualTo("/ready");
    for (String probe : List.of("startupProbe", "livenessProbe", "readinessProbe")) {
      assertThat(container().at("/" + probe + "/httpGet/port").asString()).isEqualTo("admin");
    }
    assertThat(container().path("ports"))
        .extracting(
            port -> port.path("name").asString() + "=" + port.path("containerPort").asString())
        .containsExactly("grpc=4520", "peer=4521", "admin=4522");
    assertThat(configText()).contains("adminListen: 0.0.0.0:4522");
  }

  @Test
  void manifestMatchesDockerfile() throws IOException {
    String image = Files.readString(ROOT.resolve("deploy/Dockerfile"));

    assertThat(image)
        .contains("EXPOSE 4520 4521 4522 4580 4582\n")
        .contains("USER 10001:10001\n")
        .contains("VOLUME /var/lib/varve\n")
        .contains("CMD [\"node\", \"--config\", \"/etc/varve/varve.yaml\"]\n");
    assertThat(pod().at("/securityContext/runAsUser").asInt()).isEqualTo(10001);
    assertThat(pod().at("/securityContext/fsGroup").asInt()).isEqualTo(10001);
    assertThat(container().path("args"))
        .extracting(JsonNode::asString)
        .containsExactly("node", "--config", "/etc/varve/varve.yaml");
    assertThat(container().path("volumeMounts"))
        .extracting(
            mount -> mount.path("name").asString() + "=" + mount.path("mountPath").asString())
        .containsExactly(
            "data=/var/lib/varve",
            "config=/etc/varve",
            "tmp=/tmp",
            "tls=/etc/varve-tls",
            "trust=/etc/varve-trust");
    assertThat(statefulSet().at("/spec/volumeClaimTemplates/0/metadata/name").asString())
        .isEqualTo("data");
    assertThat(config("varve-0").dataDirectory()).hasToString("/var/lib/varve/data");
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

  @Test
  void podMountsConfigMapWithHashSuffix() {
    JsonNode config = manifest.only("ConfigMap");

    assertThat(config.at("/metadata/name").asString()).matches("varve-[a-z0-9]+");
    assertThat(pod().path("volumes"))
        .anyMatch(volume ->
            volume.at("/configMap/name").asString().equals(config.at("/metadata/name").asString()));
  }

  private String configText() {
    return manifest.only("ConfigMap").at("/data/varve.yaml").asString();
  }

  private NodeConfig config(String nodeId) throws IOException {
    Path file = directory.resolve(nodeId + ".yaml");
    Files.writeString(file, "nodeId: " + nodeId + "\n" + configText());
    return NodeConfig.load(file);
  }

  private static JsonNode statefulSet() {
    return manifest.only("StatefulSet");
  }

  private static JsonNode pod() {
    return statefulSet().at("/spec/template/spec");
  }

  private static JsonNode podLabels() {
    return statefulSet().at("/spec/template/metadata/labels");
  }

  private static JsonNode container() {
    return pod().at("/containers/0");
  }
}
