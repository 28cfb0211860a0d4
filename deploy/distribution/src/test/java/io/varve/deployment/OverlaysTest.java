package io.varve.deployment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.openshift.api.model.monitoring.v1.ServiceMonitor;
import io.kubernetes.client.openapi.JSON;
import io.varve.statemachine.snapshot.FileTrees;
import io.varve.testing.Checkout;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Every directory of k8s/, read by Kubernetes' own models, which refuse a field that they do not
 * have.
 */
@Tag("system")
class OverlaysTest {

  static Stream<Path> directories() {
    return FileTrees.children(Checkout.file("k8s")).stream().map(Path::getFileName);
  }

  private static void parse(JsonNode object) throws Exception {
    String kind = object.path("kind").asText();
    if (kind.equals("ServiceMonitor")) {
      var monitor = new ObjectMapper().treeToValue(object, ServiceMonitor.class);
      assertThat(monitor.toString()).doesNotContainPattern("additionalProperties=\\{[^}]");
    } else {
      assertThat(
              JSON.getGson()
                  .fromJson(
                      object.toString(),
                      Class.forName("io.kubernetes.client.openapi.models.V1" + kind)))
          .isNotNull();
    }
  }

  @ParameterizedTest
  @MethodSource("directories")
  void everyObjectIsOneThatKubernetesKnows(Path directory) throws Exception {
    for (JsonNode object : Manifest.rendered("kubectl kustomize k8s/" + directory).objects()) {
      parse(object);
      ObjectNode misspelt = object.deepCopy();
      ((ObjectNode) misspelt.findParents("name").get(misspelt.findParents("name").size() - 1))
          .put("nmae", "x");
      assertThatThrownBy(() -> parse(misspelt)).hasMessageContaining("nmae");
    }
  }

  @Test
  void onlyNodesReachRaftAndPoliciesNamePortsThatPodsHave() throws Exception {
    Manifest production = Manifest.rendered("kubectl kustomize k8s/production");
    for (JsonNode set : List.of(production.only("StatefulSet"), production.only("Deployment"))) {
      JsonNode policy = production.named("NetworkPolicy", set.at("/metadata/name").asText());
      assertThat(policy.at("/spec/podSelector")).isEqualTo(set.at("/spec/selector"));
      assertThat(policy.findValuesAsText("port"))
          .containsExactlyInAnyOrderElementsOf(set.findValue("ports").findValuesAsText("name"));
    }
    JsonNode raft = production.named("NetworkPolicy", "varve").at("/spec/ingress/0");
    assertThat(raft.findValuesAsText("port")).containsExactly("peer");
    assertThat(raft.get("from"))
        .extracting(from -> from.get("podSelector"))
        .containsExactly(production.only("StatefulSet").at("/spec/selector"));
  }
}
