package io.varve.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.w3c.dom.Element;

/** {@code varve-bom} lists what is published, in its own version, and nothing else. */
class BomTest {

  private static final Path ROOT = Path.of("..", "..");

  /** Published artifacts that applications do not depend on. */
  private static final List<String> NOT_LISTED =
      List.of(
          "varve-bom",
          "varve-backup",
          "varve-cli",
          "varve-demo",
          "varve-gateway-http",
          "varve-kafka-connect");

  @Test
  void listsEveryLibraryOfTheProject() throws IOException {
    List<String> libraries =
        Pom.in(ROOT).publishedModules().stream()
            .map(Pom::artifact)
            .filter(artifact -> !NOT_LISTED.contains(artifact))
            .toList();

    assertThat(
            managed().stream().map(dependency -> Pom.text(dependency, "artifactId").orElseThrow()))
        .hasSizeGreaterThan(3)
        .containsExactlyInAnyOrderElementsOf(libraries);
  }

  @Test
  void bomAndManagedArtifactsUseProjectVersion() throws IOException {
    Pom bom = bom();
    assertThat(bom.version()).isEqualTo(Pom.in(ROOT).version());
    assertThat(bom.below("parent")).as("would manage what is not ours").isEmpty();
    assertThat(managed())
        .allSatisfy(dependency -> {
          assertThat(Pom.text(dependency, "groupId")).hasValue("io.varve");
          assertThat(Pom.text(dependency, "version")).hasValue("${project.version}");
        });
  }

  @Test
  void formatterVersionMatchesRootPom() throws IOException {
    Element theirs =
        Pom.in(ROOT).below("build", "plugins", "plugin").stream()
            .filter(plugin ->
                Pom.text(plugin, "artifactId").equals(Optional.of("spotless-maven-plugin")))
            .findFirst()
            .orElseThrow();
    assertThat(bom().managedPlugin("spotless-maven-plugin"))
        .isEqualTo(Pom.text(theirs, "version").orElseThrow());
  }

  private static List<Element> managed() throws IOException {
    return bom().below("dependencyManagement", "dependencies", "dependency");
  }

  private static Pom bom() throws IOException {
    return Pom.in(ROOT.resolve("client/bom"));
  }
}
