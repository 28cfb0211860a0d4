package io.varve.deployment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.faults.CallersProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Executes the manifests, by the lines of docs/kubernetes.md, on {@link KubernetesStandIn}: no call
 * fails or takes 5 s during a rolling restart, a drained machine and a lost volume.
 */
@Timeout(1_200)
@Tag("system")
class KubernetesPageIT {
  @TempDir Path directory;

  @Test
  void aServiceNoticesNoRestartNoDrainAndNoLostVolume() throws Exception {
    List<String> page = Workplace.blocks("kubernetes.md", "sh");
    try (Workplace place = new Workplace(directory);
        KubernetesStandIn cluster = new KubernetesStandIn(place)) {
      Files.writeString(
          Files.createDirectory(directory.resolve("mine")).resolve("kustomization.yaml"),
          Workplace.blocks("kubernetes.md", "yaml").get(0));
      List<String> printed = page.get(0).lines().map(cluster::type).toList();
      try (CallersProcess service =
          place.service(
              cluster.network(), "varve:4520", "secrets/client", printed.get(printed.size() - 1))) {
        page.stream().skip(1).flatMap(String::lines).forEach(cluster::type);
        service.assertUndisturbed();
      }
      cluster.type("kubectl rollout status deployment/varve-gateway");
      assertThat(Engine.docker("logs", cluster.network() + "-varve-1"))
          .as("its volume was lost")
          .contains("it joins as a listener");
    }
  }

  @Test
  void oneNodeServesAloneAndAFieldThatIsNotImplementedFails() {
    try (Workplace place = new Workplace(directory);
        KubernetesStandIn cluster = new KubernetesStandIn(place)) {
      cluster.type("kubectl apply --kustomize k8s/single-node");
      cluster.type("kubectl rollout status statefulset/varve");
      assertThat(cluster.type("kubectl exec varve-0 -- varve append --source s --type T"))
          .contains("appended at position 1");
      assertThat(Engine.docker("logs", cluster.network() + "-varve-0"))
          .contains("THIS NODE ASKS FOR NO TOKENS");

      place.run("sed -i '/enableServiceLinks/a\\      hostPID: true' k8s/base/statefulset.yaml");
      assertThatThrownBy(() -> cluster.type("kubectl apply --kustomize k8s/single-node"))
          .hasMessageContaining("/template/spec/hostPID");
    }
  }
}
