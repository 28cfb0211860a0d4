package io.varve.deployment;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** On a real Kubernetes, a restored release keeps its volume and is restored only once. */
@Tag("kubernetes")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ChartRestoreIT {
  private static final String VALUES = " --values varve.yaml";
  private static final String RESTORE = VALUES + " --set restore.from=/backups/varve";
  private static final String WAIT = " --wait --timeout 5m";

  @AutoClose private Operator operator;

  @BeforeAll
  void backUpOneEvent(@TempDir Path directory) throws IOException {
    operator = new Operator(directory);
    operator.enter("shop");
    operator.claimBackups("");
    Files.writeString(
        directory.resolve("varve.yaml"),
        """
        image: %s
        nodes: %s, replicas: 1}
        gateways: {replicas: 0}
        tls: {mode: none}
        tokens: {generate: false}
        backup: {volume: {persistentVolumeClaim: {claimName: varve-backups}}}
        """
            .formatted(Operator.property("image"), KubernetesPageIT.SMALL));
    operator.step(
        "helm install origin k8s/chart --set backup.target=/backups/varve" + VALUES + WAIT);
    appendAtVersion("origin", 0);
    operator.step(
        """
        kubectl create job backup --from cronjob/origin-backup
        kubectl wait job/backup --for condition=Complete --timeout 5m
        helm uninstall origin --wait
        """);
  }

  @Test
  void volumeRestoredByReleasedChartSurvivesUpgradesAndUninstall() {
    operator.extractReleased("released");
    // The released chart does not say "insecure", which this release's nodes would need.
    String insecure =
        " --set nodes.env[0].name=VARVE_INSECURE --set-string nodes.env[0].value=true";
    operator.step("helm install old released/k8s/chart" + RESTORE + insecure + WAIT);

    assertVolumeIsKept("old");
  }

  @Test
  void upgradeRetriesFailedRestoreAndKeepsItsVolume() {
    String install = "helm upgrade --install retried k8s/chart" + RESTORE + WAIT;
    assertThat(operator.attempt(install + " --set restore.from=/backups/typo")).endsWith("exit 1");
    operator.step(install);

    assertVolumeIsKept("retried");
  }

  private void assertVolumeIsKept(String release) {
    String chart = release + " k8s/chart" + WAIT;
    appendAtVersion(release, 1);
    // The job's pod would delay a deletion of the claim, and so hide it.
    operator.step("kubectl delete job " + release + "-restore --cascade=foreground");

    operator.step("helm upgrade --reuse-values --set-json nodes.env=[] " + chart);
    assertThat(operator.type("kubectl get jobs")).doesNotContain(release);
    operator.step("helm upgrade " + chart + VALUES);
    operator.step(
        "helm uninstall %1$s; kubectl wait pod/%1$s-0 --for delete --timeout 5m"
            .formatted(release));

    assertThat(operator.attempt("helm install " + chart + RESTORE)).endsWith("exit 1");
    assertThat(operator.type("kubectl logs job/" + release + "-restore")).contains("is not empty");
    operator.step(
        "helm upgrade --set podSecurityContext.runAsUser=4711,podSecurityContext.fsGroup=4711 "
            + chart
            + VALUES);
    appendAtVersion(release, 2);
    operator.step("helm uninstall --wait " + release);
  }

  @Test
  void onlyTheFirstSyncRestores() {
    sync();
    appendAtVersion("synced", 1);

    assertThat(sync()).contains("nothing restored");
    assertThat(operator.machineOf("--selector job-name=synced-restore"))
        .isEqualTo(operator.machineOf("synced-0"));
    appendAtVersion("synced", 2);

    operator.step(
        """
        kubectl delete statefulset/synced job/synced-restore --cascade=foreground
        kubectl delete pvc data-synced-0
        """);
    assertThat(sync()).as("after the loss of the volume").contains("nothing restored");
    appendAtVersion("synced", 0);
    operator.step("kubectl delete statefulset synced");
  }

  /** Applies the rendered chart in Argo CD's order, and returns the restore job's log. */
  private String sync() {
    return operator.step(
        """
        kubectl delete job synced-restore --ignore-not-found --cascade=foreground
        %1$s --show-only templates/restore.yaml | kubectl apply --filename -
        kubectl wait job/synced-restore --for condition=Complete --timeout 5m
        %1$s --no-hooks | kubectl apply --filename -
        kubectl rollout status statefulset/synced
        kubectl logs job/synced-restore
        """
            .formatted("helm template synced k8s/chart" + RESTORE));
  }

  /** Fails unless the release has exactly {@code version} of this test's events. */
  private void appendAtVersion(String release, int version) {
    operator.step(
        "kubectl exec %s-0 -- varve append --source s --type T --expected-version %d --deadline 60"
            .formatted(release, version));
  }
}
