package io.varve.deployment;

import static io.varve.testing.Manual.snippet;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.processes.Release;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.ObjectMapper;

/**
 * Follows docs/kubernetes.md and docs/kustomize.md on a real Kubernetes, while a service calls and
 * no call may fail. It drains one machine and kills another: docs/testing.md.
 */
@Tag("kubernetes")
@SuppressWarnings("try") // tunnels are only held open
class KubernetesPageIT {
  private static final String UPGRADE = "helm upgrade varve k8s/chart --reset-then-reuse-values ";
  private static final String IN_A_NODE = "kubectl exec varve-0 -- varve ";

  /** All pods may share two cores. */
  static final String SMALL =
      "{resources: {requests: {cpu: 100m, memory: 512Mi}, limits: {memory: 768Mi}}, env: [{name: VARVE_JAVA_OPTS, value: '"
          + ContainerWorkspace.FRUGAL_JVM
          + "'}]";

  private final String image = Operator.property("image");

  @AutoClose private Operator operator;

  @BeforeEach
  void createOperator(@TempDir Path directory) {
    operator = new Operator(directory);
  }

  @Test
  void chartIsInstalledOperatedAndRestored() throws Exception {
    Files.writeString(
        operator.directory.resolve("varve.yaml"),
        snippet("helm-values").replace("registry.example.com/varve:1", image)
            + "housekeeping: true\narbitraryUid: true\n"
            // What OpenShift would assign.
            + "podSecurityContext: {runAsUser: 1000680000, fsGroup: 1000680000}\n"
            + "nodes: "
            + SMALL
            + "}\ngateways: "
            + SMALL
            + ", config: {identity: {selfRegistration: true, read: notes/, append: notes/,"
            + " appendTypes: Noted, appendTags: none}}}\n");
    assertThat(operator.step(snippet("helm-install"))).contains("equal: all 3 nodes");
    assertThat(operator.type("kubectl exec varve-0 -- id")).contains("uid=1000680000", "gid=0");
    operator.step(snippet("helm-client-certificate"));
    String token = operator.step(snippet("helm-client-token"));
    operator.type(
        "kubectl create namespace shop-callers; kubectl label namespace shop-callers varve.io/client=true");

    try (ServicePod service =
        new ServicePod(
            operator,
            "shop-callers",
            image,
            "varve.shop.svc:4520,varve-nodes.shop.svc:4520",
            token)) {
      useTheTunnel();
      pushAndStream();
      installASecondRelease();
      operator.step(snippet("helm-restart"));
      drain(leaderAwayFrom(service));
      rotateCertificateAuthority(service);
      kill(leaderAwayFrom(service));
      pushAndStream();
      scale();
      assertThat(operator.type("kubectl get pods --output 'jsonpath={..restartCount}'"))
          .matches("[0 ]+");
      service.assertUndisturbed();
    }
    backUp();
    String history = history();
    loseTheMajority();
    operator.loseAllButTheBackups();
    operator.step(snippet("helm-backup-key-secret"));
    operator.step(snippet("helm-restore"));
    repeatHookJobs("varve-housekeeping", "varve-restore");
    assertThat(history()).isEqualTo(history);
    assertThat(operator.step(IN_A_NODE + "append --source hello --type Said --expected-version 1"))
        .contains("appended");
  }

  private void useTheTunnel() throws Exception {
    String block = snippet("helm-tunnel");
    String administrator = block.substring(0, block.indexOf("./varve"));
    try (AutoCloseable tunnel = operator.forward("service/varve", 4520)) {
      assertThat(operator.step(block))
          .contains("appended at", operator.named("varve-2.varve-nodes.shop.svc:4520"));
      for (String command :
          List.of(
              "read --source hello",
              "cluster transfer-leader",
              "access list",
              "token list",
              "export --source hello",
              "backup mine")) {
        operator.step(administrator + "./varve " + command);
      }
      for (String command : List.of("verify", "doctor")) {
        assertThat(operator.step(administrator + "./varve " + command + " || true"))
            .contains("kubectl exec");
      }
    }
  }

  /** Uses curl, so that OpenSSL validates the certificate. */
  private void pushAndStream() throws Exception {
    String note = UUID.randomUUID().toString();
    try (AutoCloseable tunnel = operator.forward("deployment/varve-gateway", 4580)) {
      operator.step(
          """
          token=$(./varve token get --http https://localhost:4580 --tls-ca client/ca.crt --key device.jwk 2>/dev/null)
          call=(curl -sS --fail --cacert client/ca.crt --connect-to ::localhost:4580 -H "Authorization: Bearer $token")
          "${call[@]}" --no-buffer 'https://varve-gateway.shop.svc/v1/stream?source=notes/1' >stream &
          trap "kill $!" EXIT
          "${call[@]}" https://varve-gateway.shop.svc/v1/push -H 'Content-Type: application/json' \\
            -d '{"bufferId": "%1$s", "events": [{"clientSeq": 1, "source": "notes/1", "type": "Noted", "data": "%1$s"}]}'
          timeout 60 bash -c 'until grep -q %1$s stream; do sleep 0.2; done'
          """
              .formatted(note));
    }
  }

  private void installASecondRelease() {
    operator.step(
        "helm install other k8s/chart --values varve.yaml --set nodes.replicas=1,gateways.replicas=0,housekeeping=false --wait --timeout 10m");

    assertThat(
            operator.step(
                "kubectl exec other-0 -- varve append --source s --type T --target other:4520"))
        .contains("appended at position 1");
    assertThat(
            operator
                .type(
                    "kubectl get endpointslices --selector kubernetes.io/service-name=varve --output 'jsonpath={..targetRef.name}'")
                .split(" "))
        .containsExactlyInAnyOrder("varve-0", "varve-1", "varve-2");
    assertThat(operator.type("kubectl get pdb other varve --output 'jsonpath={..expectedPods}'"))
        .isEqualTo("1 3");
    assertThat(
            operator.attempt("helm upgrade other k8s/chart --reuse-values --set nodes.replicas=3"))
        .contains("cannot change from or to 1");
    operator.type("helm uninstall other --wait");
  }

  /** Transfers leadership until the leader is not on the service's machine, and returns its pod. */
  private String leaderAwayFrom(ServicePod service) throws IOException {
    while (true) {
      String leader =
          new ObjectMapper()
              .readTree(operator.type(IN_A_NODE + "cluster describe --json"))
              .required("leaderId")
              .asString();
      if (!operator.machineOf(leader).equals(service.machine())) {
        return leader;
      }
      operator.type(IN_A_NODE + "cluster transfer-leader");
    }
  }

  private void drain(String pod) {
    String machine = operator.machineOf(pod);
    operator.afterwards("kubectl uncordon " + machine);
    assertThat(operator.step(snippet("helm-drain").replace("machine-1", machine)))
        .contains("pod/" + pod + " evicted");
  }

  private void rotateCertificateAuthority(ServicePod service) throws IOException {
    operator.type("cp -r client former");
    assertThat(operator.attempt(UPGRADE + "--set 'tls.authorities={second}'")).endsWith("exit 1");
    assertThat(operator.type("kubectl logs job/varve-secrets"))
        .contains("nobody trusts the authority 'second' yet");
    for (String step :
        List.of(
            snippet("helm-add-authority"),
            snippet("helm-switch-authority"),
            snippet("helm-remove-authority"))) {
      operator.step(step);
      awaitFiles("varve", "varve-tls");
      awaitFiles("varve-gateway", "varve-gateway-tls");
      operator.step(snippet("helm-client-certificate"));
      service.renewCertificate();
      operator.step("helm test varve");
    }
    assertThat(operator.attempt("openssl verify -CAfile client/ca.crt former/tls.crt"))
        .contains("unable to get local issuer");
  }

  /** Waits until the pods' mounted CA bundle and certificate match the ConfigMap and the Secret. */
  private void awaitFiles(String name, String secret) {
    String pods = "--selector app.kubernetes.io/name=" + name;
    // Changing a pod makes the kubelet refresh its volumes at once.
    operator.type("kubectl annotate pods --overwrite " + pods + " looked=" + UUID.randomUUID());
    operator.await(
        """
        kubectl get configmap varve-trust --output 'go-template={{index .data "ca.crt"}}' >wanted
        kubectl get secret %s --output 'go-template={{index .data "tls.crt" | base64decode}}' >>wanted
        kubectl get pods %s --output name |
          xargs -I POD sh -c 'kubectl exec POD -- cat /etc/varve-trust/ca.crt /etc/varve-tls/tls.crt | cmp - wanted'\
        """
            .formatted(secret, pods));
  }

  private void kill(String pod) {
    String machine = operator.machineOf(pod);
    String uid = "kubectl get pod " + pod + " --output jsonpath={.metadata.uid}";
    String before = operator.type(uid);
    String revive =
        "docker start %1$s; kubectl taint node %1$s node.kubernetes.io/out-of-service- || true; kubectl wait node/%1$s --for condition=Ready --timeout 5m"
            .formatted(machine);
    operator.afterwards(revive);
    operator.step("docker kill " + machine);
    operator.step("kubectl wait node/" + machine + " --for condition=Ready=Unknown --timeout 5m");
    operator.step(snippet("helm-dead-machine").replace("machine-1", machine));
    operator.await("now=$(" + uid + ") && [ $now != " + before + " ]");
    assertThat(operator.step(snippet("helm-lost-volume").replace("varve-1", pod)))
        .contains("equal: all 3 nodes");
    operator.step(revive + "; kubectl rollout status deployment/varve-gateway");
  }

  private void scale() throws IOException {
    operator.step(UPGRADE + "--set gateways.replicas=0");
    for (int nodes : List.of(5, 3, 5)) {
      operator.step(nodes == 5 ? snippet("helm-scale-up") : snippet("helm-scale-down"));
      repeatHookJobs("varve-members");
      assertThat(operator.step(IN_A_NODE + "verify --deadline 60"))
          .contains("equal: all " + nodes + " nodes");
      assertThat(
              operator
                  .type(IN_A_NODE + "cluster describe")
                  .lines()
                  .filter(line -> line.matches("varve-\\d .*\\b(leader|follower)\\b.*")))
          .hasSize(nodes);
    }
    operator.step(snippet("helm-scale-down"));
  }

  /** Runs jobs of the latest revision again, as a retry or a sync would. */
  private void repeatHookJobs(String... names) throws IOException {
    Manifest hooks = Manifest.parse(operator.type("helm get hooks varve"));
    for (String name : names) {
      Files.writeString(
          operator.directory.resolve("job.json"), hooks.named("Job", name).toString());
      operator.step(
          """
          kubectl replace --force --filename job.json
          kubectl wait --filename job.json --for condition=Complete --timeout 5m
          kubectl delete --filename job.json
          """);
    }
  }

  private void backUp() throws IOException {
    operator.claimBackups("");
    operator.step(snippet("helm-backup-keygen"));
    operator.step(snippet("helm-backup-key-secret"));
    Files.writeString(
        operator.directory.resolve("varve.yaml"),
        snippet("helm-backup-values") + "\n  keySecret: varve-backup-key\n",
        StandardOpenOption.APPEND);
    operator.step(snippet("helm-backup"));
    operator.type("kubectl delete job first-backup");
    operator.step(snippet("helm-backup"));
  }

  /** A digest of the users' events. */
  private String history() {
    String digest =
        operator.type(
            IN_A_NODE
                + "read --json --deadline 60 >events; grep -v '\"source\":\"_varve/' events | cksum");
    assertThat(digest).doesNotEndWith(" 0");
    return digest;
  }

  private void loseTheMajority() {
    operator.step(
        "kubectl scale statefulset varve --replicas 1; kubectl wait pod/varve-0 --for condition=Ready=False --timeout 5m");
    operator.await(
        "[ $(kubectl get pods --selector app.kubernetes.io/name=varve --output name | wc -l) = 1 ]");
    assertThat(operator.step(snippet("helm-local-read"))).isNotEmpty();
  }

  @Test
  void releasedKustomizeDeploymentIsUpgradedAndRestored() throws Exception {
    String released = Operator.property("releasedImage");
    operator.enter("shop");
    operator.type("mv k8s next");
    operator.extractReleased(".");
    operator.overlay("mine", released, "production");
    operator.step(
        """
        '%s' certs --out secrets --host 'varve,*.varve-nodes'
        cp -r secrets/client .
        kubectl create secret generic varve-access --from-env-file secrets/node.env
        kubectl create secret generic varve-gateway-access --from-env-file secrets/gateway.env
        kubectl create secret generic varve-gateway-keys --from-file secrets/gateway/keys.json
        kubectl create secret generic varve-tls --from-file secrets/node
        kubectl create secret generic varve-gateway-tls --from-file secrets/gateway
        kubectl create secret generic varve-client-tls --from-file secrets/client
        """
            .formatted(Release.previous().distribution().orElseThrow().resolve("varve")));
    operator.step(snippet("kustomize-install"));
    String secrets = "kubectl get secrets --output 'jsonpath={..resourceVersion}'";
    String before = operator.type(secrets);
    String token =
        operator.type(
            "kubectl exec varve-0 --container varve -- varve access create orders --rights read,append");

    try (ServicePod service = new ServicePod(operator, "shop", released, "varve:4520", token)) {
      operator.type("rm -r k8s; mv next k8s");
      operator.overlay("mine", image, "kustomize/base");
      operator.step(snippet("kustomize-install"));
      assertThat(operator.type(secrets)).as("the user's own secrets").isEqualTo(before);
      assertThat(operator.step(IN_A_NODE + "verify --deadline 60"))
          .contains("equal: all 3 nodes", "varve-0.varve-nodes:4520");

      operator.step(snippet("kustomize-certificates"));
      operator.step(snippet("kustomize-renew-secrets"));
      operator.type("./varve certs --out new; cp new/node/ca.crt new-ca.crt");
      operator.step(snippet("kustomize-trust-authority"));
      awaitFiles("varve", "varve-tls");
      awaitFiles("varve-gateway", "varve-gateway-tls");
      operator.await(IN_A_NODE + "verify | grep varve-0.varve-nodes.shop.svc:4520");
      service.assertUndisturbed();
    }

    operator.claimBackups("");
    operator.overlay("mine", image, "kustomize/base", "kustomize/backup");
    operator.step(snippet("kustomize-backup-token"));
    operator.step(snippet("kustomize-install"));
    operator.step(
        "kubectl create job now --from cronjob/varve-backup; kubectl wait job/now --for condition=Complete --timeout 5m");
    String history = history();
    operator.loseAllButTheBackups();
    operator.overlay("restoring", image, "kustomize/restore");
    operator.step(snippet("kustomize-restore"));
    operator.overlay("mine", image, "kustomize/base");
    operator.step(snippet("kustomize-install"));
    assertThat(history()).isEqualTo(history);
  }
}
