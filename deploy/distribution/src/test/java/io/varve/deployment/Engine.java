package io.varve.deployment;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.Checkout;
import io.varve.testing.Eventually;
import io.varve.testing.Programs;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.testcontainers.DockerClientFactory;

/** The container engine that the tests use, and the image under test. */
final class Engine {
  /** The image under test, built for each run and removed by {@link #removeImage}. */
  static final String IMAGE = "varve-under-test:latest";

  private static final Path DEPLOY = Checkout.file("deploy");

  private Engine() {}

  /** Fails the test if Docker is not running. */
  static void require() {
    assertThat(DockerClientFactory.instance().isDockerAvailable())
        .as("this test needs a running Docker engine")
        .isTrue();
  }

  /**
   * Builds the image as deploy/Dockerfile says, from the distribution that Maven has just put
   * together. {@code -Dvarve.docker.base=NAME} gives it another base.
   */
  static void buildImage(String image) {
    assertThat(DEPLOY.resolve("target/varve/lib")).as("the distribution").isDirectory();
    List<String> command = new ArrayList<>(List.of("docker", "build", "--tag", image));
    String base = System.getProperty("varve.docker.base", "");
    if (!base.isEmpty()) {
      command.addAll(List.of("--build-arg", "BASE_IMAGE=" + base));
    }
    command.addAll(List.of("--file", DEPLOY.resolve("Dockerfile").toString(), DEPLOY.toString()));
    Programs.run(command);
  }

  static void removeImage(String image) {
    docker("rmi", "--force", image);
  }

  /** Runs a docker command that must succeed, and returns its output. */
  static String docker(String... words) {
    return Programs.run(Stream.concat(Stream.of("docker"), Stream.of(words)).toList()).strip();
  }

  /**
   * Waits for a health status. Testcontainers' own wait polls without a pause, and uses more CPU
   * than the nodes get.
   */
  static void awaitHealth(String container, String status) {
    Eventually.holds(
        container + " to be " + status,
        Duration.ofMinutes(4),
        () ->
            DockerClientFactory.lazyClient()
                .inspectContainerCmd(container)
                .exec()
                .getState()
                .getHealth()
                .getStatus()
                .equals(status));
  }
}
