package io.varve.cli;

import static io.varve.testing.Manual.snippet;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.node.NodeConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks the example of docs/development.md. */
class DevelopmentPageTest {
  @Test
  void singleNodeConfigIsValid(@TempDir Path directory) throws IOException {
    Path file = Files.writeString(directory.resolve("node.yaml"), snippet("development-node"));

    NodeConfig config = NodeConfig.load(file);

    assertThat(config.nodeId()).isEqualTo("dev");
    assertThat(config.members()).hasSize(1);
  }
}
