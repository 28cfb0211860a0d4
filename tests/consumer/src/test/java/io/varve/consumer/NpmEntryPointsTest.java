package io.varve.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.Checkout;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

class NpmEntryPointsTest {
  /** An installation from the clone uses the manifest in its root. */
  @Test
  void packedVarveLocalHasTheEntryPointsOfTheClone() throws IOException {
    assertThat(entryPoints("client/local/npm/package.json"))
        .isNotEmpty()
        .containsExactlyInAnyOrderElementsOf(entryPoints("package.json"));
  }

  /** Returns each entry point with the name of its declaration file. */
  private static List<String> entryPoints(String manifest) throws IOException {
    JsonNode exports =
        new ObjectMapper().readTree(Checkout.file(manifest).toFile()).path("exports");
    return exports.properties().stream()
        .map(one ->
            one.getKey() + " " + Path.of(one.getValue().path("types").asString()).getFileName())
        .toList();
  }
}
