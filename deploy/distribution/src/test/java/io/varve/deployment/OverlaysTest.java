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
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Validates each directory of k8s/ against the Kubernetes model classes, which reject unknown
 * fields.
 */
@Tag("system")
class OverlaysTest {

  static Stream<Path> directories() {
    return FileTrees.children(Checkout.file("k8s")).stream()
        .filter(directory -> Files.exists(directory.resolve("kustomization.yaml")))
        .map(Path::getFileName);
  }

  @ParameterizedTest
  @MethodSource("directories")
  void everyObjectMatchesKubernetesSchema(Path directory) throws Exception {
    for (JsonNode object : Manifest.rendered("kubectl kustomize k8s/" + directory).objects()) {
      Manifest.requireKnown(object);
      ObjectNode misspelt = (ObjectNode) object.deepCopy();
      ((ObjectNode) misspelt.findParents("name").get(misspelt.findParents("name").size() - 1))
          .put("nmae", "x");
      assertThatThrownBy(() -> Manifest.requireKnown(misspelt)).hasMessageContaining("nmae");
    }
  }

  @Test
  void networkPoliciesMatchPodPortsAndRestrictRaftToNodes() throws Exception {
    Manifest production = Manifest.rendered("kubectl kustomize k8s/production");
    for (JsonNode set : List.of(production.only("StatefulSet"), production.only("Deployment"))) {
      JsonNode policy = production.named("NetworkPolicy", set.at("/metadata/name").asString());
      assertThat(policy.at("/spec/podSelector")).isEqualTo(set.at("/spec/selector"));
      assertThat(policy.findValuesAsString("port"))
          .containsExactlyInAnyOrderElementsOf(set.findValue("ports").findValuesAsString("name"));
    }
    JsonNode raft = production.named("NetworkPolicy", "varve").at("/spec/ingress/0");
    assertThat(raft.findValuesAsString("port")).containsExactly("peer");
    assertThat(raft.get("from"))
        .extracting(from -> from.get("podSelector"))
        .containsExactly(production.only("StatefulSet").at("/spec/selector"));
  }
}
