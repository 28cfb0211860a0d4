package io.varve.deployment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.statemachine.snapshot.FileTrees;
import io.varve.testing.Checkout;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Validates each directory of k8s/ against the Kubernetes model classes, which reject unknown
 * fields.
 */
@Tag("system")
class OverlaysTest {

  static Stream<Path> directories() {
    return FileTrees.children(Checkout.file("k8s/kustomize")).stream()
        .filter(directory -> Files.exists(directory.resolve("kustomization.yaml")))
        .map(Path::getFileName);
  }

  @ParameterizedTest
  @MethodSource("directories")
  void everyObjectMatchesKubernetesSchema(Path directory) throws Exception {
    for (JsonNode object :
        Manifest.rendered("kubectl kustomize k8s/kustomize/" + directory).objects()) {
      Manifest.requireKnown(object);
      ObjectNode misspelt = (ObjectNode) object.deepCopy();
      ((ObjectNode) misspelt.findParents("name").get(misspelt.findParents("name").size() - 1))
          .put("nmae", "x");
      assertThatThrownBy(() -> Manifest.requireKnown(misspelt)).hasMessageContaining("nmae");
    }
  }

  /** Otherwise an unchanged overlay would roll TLS into an open cluster, and split it. */
  @ParameterizedTest
  @ValueSource(strings = {"base", "single-node", "gateway"})
  void formerlyOpenDirectoryDoesNotExist(String name) {
    assertThat(Checkout.ROOT.resolve("k8s").resolve(name)).doesNotExist();
  }

  @Test
  void networkPoliciesMatchPodPortsAndRestrictRaftToNodes() throws Exception {
    Manifest base = Manifest.rendered("kubectl kustomize k8s/kustomize/base");
    for (JsonNode set : List.of(base.only("StatefulSet"), base.only("Deployment"))) {
      JsonNode policy = base.named("NetworkPolicy", set.at("/metadata/name").asString());
      assertThat(policy.at("/spec/podSelector")).isEqualTo(set.at("/spec/selector"));
      assertThat(policy.findValuesAsString("port"))
          .containsExactlyInAnyOrderElementsOf(set.findValue("ports").findValuesAsString("name"));
    }
    JsonNode raft = base.named("NetworkPolicy", "varve").at("/spec/ingress/0");
    assertThat(raft.findValuesAsString("port")).containsExactly("peer");
    assertThat(raft.get("from"))
        .extracting(from -> from.get("podSelector"))
        .containsExactly(base.only("StatefulSet").at("/spec/selector"));
  }
}
