package io.varve.deployment;

import static io.varve.deployment.KubernetesPageIT.SMALL;
import static io.varve.testing.Manual.snippet;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** On a real Kubernetes, clusters are closed as shipped, and keep their secrets. */
@Tag("kubernetes")
class KubernetesSecurityIT {
  private static final String VALUES = " --values varve.yaml";
  private static final String WAIT = " --wait --timeout 9m";
  private static final String IN_A_NODE = "kubectl exec varve-0 -- varve ";

  private final String image = Operator.property("image");
  private final String released = Operator.property("releasedImage");

  @AutoClose private Operator operator;

  @BeforeEach
  void enterNamespace(@TempDir Path directory) throws IOException {
    operator = new Operator(directory);
    operator.enter("shop");
    Files.writeString(
        directory.resolve("varve.yaml"),
        "image: %s\nnodes: %s, dnsCacheSeconds: 0}\ngateways: %<s}\n".formatted(image, SMALL));
  }

  @Test
  void chartIsClosedAndKeepsItsSecretsThroughReinstall() throws IOException {
    operator.step("helm install varve k8s/chart" + VALUES + WAIT);
    assertClosed();
    Map<String, JsonNode> before = secrets();

    operator.step(
        """
        helm uninstall varve --wait
        kubectl wait pod --selector app.kubernetes.io/name=varve --for delete --timeout 5m
        """);
    assertThat(operator.type("kubectl get roles,rolebindings,cronjobs --output name")).isEmpty();
    operator.step("helm install varve k8s/chart --set gateways.replicas=0" + VALUES + WAIT);

    assertThat(secrets()).isEqualTo(before);
    assertThat(operator.step(IN_A_NODE + "read --source mine")).contains("Said");
  }

  @Test
  void kustomizeIsClosedAndRenewsItsCertificates() throws IOException {
    operator.overlay("mine", image, "kustomize/base");
    operator.step(snippet("kustomize-install"));
    assertClosed();
    Map<String, JsonNode> before = secrets();

    operator.step("kubectl delete secret varve-client-tls");
    assertThat(runDailyJob()).contains("wrote varve-client-tls");

    assertThat(secrets().get("varve-client-tls")).isNotEqualTo(before.remove("varve-client-tls"));
    assertThat(secrets()).containsAllEntriesOf(before);
    String account = " --as system:serviceaccount:shop:varve-secrets";
    for (String action : List.of("list secrets", "get secret/other", "delete secret/varve-tls")) {
      assertThat(operator.attempt("kubectl auth can-i " + action + account)).startsWith("no");
    }
  }

  @Test
  void releasedChartKeepsItsSecretsThroughUpgradeAndRollback() throws IOException {
    operator.extractReleased("released");
    operator.step("helm install varve released/k8s/chart --set image=" + released + VALUES + WAIT);
    Map<String, JsonNode> before = secrets();
    operator.step(snippet("helm-client-certificate"));
    String token = operator.step(snippet("helm-client-token"));
    String upgrade = "helm upgrade varve k8s/chart --reset-then-reuse-values --set image=" + image;

    try (ServicePod service = new ServicePod(operator, "shop", released, "varve:4520", token)) {
      operator.step(upgrade + WAIT + "; kubectl rollout status statefulset/varve");
      assertThat(secrets()).isEqualTo(before);
      assertThat(runDailyJob()).contains("nothing to create or renew");

      operator.step("helm rollback varve 1" + WAIT + "; kubectl rollout status statefulset/varve");
      assertThat(secrets()).isEqualTo(before);
      service.assertUndisturbed();
    }

    // The job can also issue from the authority that the released chart has created.
    operator.step(upgrade + " --set 'tls.extraNames={db.example}'");
    assertThat(
            operator.step(
                """
                kubectl get secret varve-tls --output 'go-template={{index .data "tls.crt" | base64decode}}' |
                  openssl verify -x509_strict -verify_hostname db.example -CAfile client/ca.crt
                """))
        .contains("OK");
  }

  @Test
  void openKustomizeClusterUpgradesOnlyWithTheInsecureComponent() throws IOException {
    operator.type("mv k8s next");
    operator.extractReleased(".");
    operator.overlay("mine", released, "base");
    operator.step("kubectl apply --kustomize mine; kubectl rollout status statefulset/varve");

    try (ServicePod service = new ServicePod(operator, "shop", released, "varve:4520", "")) {
      operator.type("rm -r k8s; mv next k8s");
      operator.overlay("mine", image, "base");
      assertThat(operator.attempt("kubectl apply --kustomize mine"))
          .doesNotContain("configured")
          .endsWith("exit 1");

      operator.overlay("mine", image, "kustomize/base");
      operator.type("echo '%s' >>mine/kustomization.yaml".formatted(snippet("kustomize-insecure")));
      operator.step(snippet("kustomize-install"));
      assertThat(operator.step(IN_A_NODE + "verify --deadline 60")).contains("equal: all 3 nodes");
      service.assertUndisturbed();
    }

    operator.overlay("mine", image, "kustomize/base");
    operator.step(snippet("kustomize-stop"));
    operator.step(snippet("kustomize-install"));
    assertClosed();
  }

  /** Checks what a pod can do that knows only the CA's certificate, which is public. */
  private void assertClosed() throws IOException {
    // TLS must do it, since not every network plugin enforces policies.
    operator.step("kubectl delete networkpolicy varve varve-gateway");
    operator.step(IN_A_NODE + "append --source mine --type Said --deadline 60");
    operator.step(snippet("helm-client-certificate"));
    operator.startIdlePod("shop", "neighbor", image);
    String file = Neighbor.class.getName().replace('.', '/') + ".class";
    Path copy = operator.directory.resolve(file);
    Files.createDirectories(copy.getParent());
    try (InputStream in = Neighbor.class.getResourceAsStream("/" + file)) {
      Files.copy(in, copy);
    }
    operator.type(
        "tar --create io client/ca.crt | kubectl exec --stdin neighbor -- tar --extract --directory /tmp");

    String expected =
        """
        http://varve-0.varve-nodes:4522/live 200
        http://varve-0.varve-nodes:4522/ready 200
        http://varve-0.varve-nodes:4522/metrics 403
        https://varve-0.varve-nodes:4522/metrics 403
        http://varve-0.varve-nodes:4521 closed
        https://varve-0.varve-nodes:4521 closed
        https://varve-gateway:443/ready 200
        https://varve-gateway:443/metrics 404
        https://varve-gateway:443/v1/events 401
        http://varve-gateway:4582/metrics 403
        https://varve-gateway:4582/metrics 403\
        """;
    String urls =
        expected.lines().map(line -> line.split(" ", -1)[0]).collect(Collectors.joining(" "));
    String inPod = "kubectl exec neighbor -- ";
    assertThat(
            operator.step(
                inPod
                    + "java -cp /tmp "
                    + Neighbor.class.getName()
                    + " /tmp/client/ca.crt "
                    + urls))
        .isEqualTo(expected);
    for (String command : List.of("read", "append --source s --type T", "backup /tmp/backup")) {
      String call = inPod + "varve " + command + " --target varve:4520";
      assertThat(operator.attempt(call)).contains("it speaks TLS").doesNotEndWith("exit 0");
      assertThat(operator.attempt(call + " --tls-ca /tmp/client/ca.crt"))
          .contains("the caller presented no certificate")
          .doesNotEndWith("exit 0");
    }
    assertThat(
            operator.attempt(
                inPod
                    + "varve token get --http https://varve-gateway --tls-ca /tmp/client/ca.crt --key /tmp/key"))
        .containsIgnoringCase("regist")
        .doesNotEndWith("exit 0");
  }

  private String runDailyJob() {
    return operator.step(
        """
        kubectl create job daily --from cronjob/varve-secrets
        kubectl wait job/daily --for condition=Complete --timeout 5m
        kubectl logs job/daily
        """);
  }

  /** The data of the nine Secrets and of the trusted authorities, by name. */
  private Map<String, JsonNode> secrets() {
    Map<String, JsonNode> data = new TreeMap<>();
    String objects =
        "configmap/varve-trust secret/varve-{authorities,{,gateway-,client-}tls,{,gateway-,backup-}access,administrator,gateway-keys}";
    for (JsonNode object :
        Manifest.YAML
            .readTree(operator.type("kubectl get --output json " + objects))
            .path("items")) {
      data.put(object.at("/metadata/name").asString(), object.required("data"));
    }
    assertThat(data).hasSize(10);
    return data;
  }
}
