package io.varve.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** Checks that nothing is published without an API baseline. */
class BaselineCoverageTest {
  /** Servers, tools and what the libraries use internally. The gRPC API has its own baseline. */
  private static final List<String> WITHOUT_JAVA_API =
      List.of(
          "varve-backup",
          "varve-cli",
          "varve-demo",
          "varve-gateway-http",
          "varve-mvstore",
          "varve-node",
          "varve-proto",
          "varve-statemachine");

  @Test
  void everyPublishedLibraryHasABaselineTest() throws IOException {
    List<String> unchecked = new ArrayList<>();
    for (Pom module : Pom.in(Checkout.ROOT).publishedModules()) {
      if (!module.isPom() && !hasBaselineTest(module)) {
        unchecked.add(module.artifact());
      }
    }

    assertThat(unchecked)
        .as("a new library needs an empty api.txt, and an ApiBaselineTest like the client's")
        .containsExactlyInAnyOrderElementsOf(WITHOUT_JAVA_API);
  }

  /** The baseline of varve-local is taken from the manifest in the repository's root. */
  @Test
  void packedVarveLocalHasTheEntryPointsOfItsBaseline() throws IOException {
    assertThat(entryPoints("client/local/npm/package.json"))
        .isNotEmpty()
        .containsExactlyInAnyOrderElementsOf(entryPoints("package.json"));
  }

  private static boolean hasBaselineTest(Pom module) throws IOException {
    Path tests = module.directory().resolve("src/test");
    return Files.isDirectory(tests) && !Checkout.sources(tests, "/ApiBaselineTest.java").isEmpty();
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
