package io.varve.deployment;

import static io.varve.testing.Manual.snippet;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.Checkout;
import io.varve.testing.Eventually;
import io.varve.testing.Programs;
import io.varve.testing.Releases;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs the manual's commands in temporary namespaces of the Kubernetes cluster that a system
 * property selects. The manual's namespace {@code shop} gets a random name.
 */
@SuppressWarnings("try") // an interrupt while closing ends the test anyway
final class Operator implements AutoCloseable {
  static final Duration TIMEOUT = Duration.ofMinutes(10);

  final Path directory;
  private final String namespace = "varve-test-" + UUID.randomUUID().toString().substring(0, 8);
  private final Deque<AutoCloseable> afterwards = new ArrayDeque<>();

  Operator(Path directory) {
    this.directory = directory;
    // Copy the kubeconfig, since the manual's commands change the current namespace.
    type(
        """
        kubectl --kubeconfig '%1$s' config view --flatten --minify >given && mv given kubeconfig
        chmod 600 kubeconfig
        cp -r '%2$s/k8s' .
        ln -s '%2$s/deploy/target/varve/varve' .
        """
            .formatted(property("config"), Checkout.ROOT));
    afterwards("kubectl delete namespace shop shop-callers shop-again --ignore-not-found");
  }

  /** One of the properties {@code varve.kubernetes.…}, which have no defaults. */
  static String property(String name) {
    String value = System.getProperty("varve.kubernetes." + name, "");
    assertThat(value).as("-Dvarve.kubernetes.%s: see docs/testing.md", name).isNotEmpty();
    return value;
  }

  /** Replaces {@code shop} with this run's namespace. */
  String named(String text) {
    return text.replaceAll("\\bshop\\b", namespace);
  }

  List<String> shell(String script) {
    return List.of(
        "bash",
        "-ec",
        "cd '%s'; set -o pipefail; export KUBECONFIG=$PWD/kubeconfig\n%s"
            .formatted(directory, named(script)));
  }

  /** Runs a script that must succeed; returns what it printed. */
  String type(String script) {
    return Programs.run(shell("exec </dev/null\n" + script)).strip();
  }

  /** Runs a script that must succeed, and logs it with its output and duration. */
  String step(String script) {
    long start = System.nanoTime();
    System.out.printf("%s $ %s%n", Instant.now(), script.strip());
    String printed = type(script);
    System.out.printf(
        "%s%n(%d s)%n", printed, Duration.ofNanos(System.nanoTime() - start).toSeconds());
    return printed;
  }

  /** Runs a script that may fail; returns what it printed, then "exit" and its code. */
  String attempt(String script) {
    return type("set +e; (" + script + "); echo exit $?");
  }

  /** Waits until a script succeeds. */
  void await(String script) {
    Eventually.holds(
        script, TIMEOUT, () -> attempt(script + " || { sleep 2; false; }").endsWith("exit 0"));
  }

  /** Registers a cleanup script. These run on close, in reverse order. */
  void afterwards(String script) {
    afterwards.push(() -> type(script));
  }

  /** Creates a namespace with the restricted Pod Security level, and switches to it. */
  void enter(String name) {
    type(
        """
        kubectl create namespace %1$s
        kubectl label namespace %1$s pod-security.kubernetes.io/enforce=restricted
        kubectl config set-context --current --namespace %1$s
        """
            .formatted(name));
  }

  /** Writes the manual's overlay for an image, with small pods and these directories of k8s/. */
  void overlay(String name, String of, String... resources) throws IOException {
    String patch =
        """
          - target: {kind: %s}
            patch: |
              {apiVersion: apps/v1, kind: %1$s, metadata: {name: any}, spec: {template: {spec: {containers: [%s, name: %s}]}}}}
        """;
    Files.writeString(
        Files.createDirectories(directory.resolve(name)).resolve("kustomization.yaml"),
        snippet("kustomize-overlay")
                .replace(
                    "../k8s/kustomize/base",
                    Stream.of(resources).map("../k8s/"::concat).collect(Collectors.joining(", ")))
                .replace("registry.example.com/varve", of.substring(0, of.lastIndexOf(':')))
                .replace("\"1\"", '"' + of.substring(of.lastIndexOf(':') + 1) + '"')
            + "patches:\n"
            + patch.formatted("StatefulSet", KubernetesPageIT.SMALL, "varve")
            + patch.formatted("Deployment", KubernetesPageIT.SMALL, "gateway"));
  }

  /** Writes the previous release's k8s/ into a directory. */
  void extractReleased(String into) {
    type(
        "mkdir -p %s; git -C '%s' archive %s k8s | tar --extract --directory %1$s"
            .formatted(into, Checkout.ROOT, Releases.previousCommit()));
  }

  /** Starts a pod in which to run commands. The network policies let it reach the nodes. */
  void startIdlePod(String namespace, String name, String image) {
    type(
        """
        kubectl --namespace %1$s create --filename - <<END
        apiVersion: v1
        kind: Pod
        metadata: {name: %3$s, labels: {varve.io/client: "true"}}
        spec:
          terminationGracePeriodSeconds: 0
          securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
          containers:
            - name: idle
              image: %2$s
              command: [sleep, infinity]
              securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
        END
        kubectl --namespace %1$s wait pod/%3$s --for condition=Ready --timeout 5m
        """
            .formatted(namespace, image, name));
  }

  /** Forwards a port until the result is closed. */
  AutoCloseable forward(String to, int port) throws IOException {
    Path log = directory.resolve("tunnel-" + port);
    Process tunnel =
        new ProcessBuilder(shell("exec kubectl port-forward " + to + " " + port))
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    afterwards.push(tunnel::destroy);
    Eventually.holds(() -> Files.readString(log).contains("Forwarding from"));
    return () -> tunnel.destroyForcibly().waitFor();
  }

  /** The machine that a pod runs on. */
  String machineOf(String pod) {
    return type("kubectl get pod " + pod + " --output jsonpath={..spec.nodeName}");
  }

  /** Creates the claim for backups on the given volume, or on a new one if the name is empty. */
  void claimBackups(String volume) {
    type(
        """
        kubectl create --filename - <<END
        apiVersion: v1
        kind: PersistentVolumeClaim
        metadata: {name: varve-backups}
        spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}, volumeName: "%s"}
        END
        """
            .formatted(volume));
  }

  /** Deletes the namespace, and enters a new one that has nothing but the backups. */
  void loseAllButTheBackups() {
    String volume = type("kubectl get pvc varve-backups --output jsonpath={.spec.volumeName}");
    String patch = "kubectl patch pv " + volume + " --patch ";
    String policy = patch + "'{\"spec\": {\"persistentVolumeReclaimPolicy\": \"%s\"}}'";
    String before =
        type(
            "kubectl get pv "
                + volume
                + " --output jsonpath={.spec.persistentVolumeReclaimPolicy}");
    type(policy.formatted("Retain"));
    afterwards(policy.formatted(before));
    step("kubectl delete namespace shop");
    type(patch + "'{\"spec\": {\"claimRef\": null}}'");
    enter("shop-again");
    claimBackups(volume);
  }

  /** Prints the pods' status and logs, and runs the cleanup steps. */
  @Override
  public void close() throws Exception {
    System.out.println(
        attempt(
            """
            kubectl get pods --output wide
            for pod in $(kubectl get pods --output name); do echo "== $pod"; kubectl logs --tail 25 $pod; done
            """));
    for (AutoCloseable step : afterwards) {
      step.close();
    }
  }
}
