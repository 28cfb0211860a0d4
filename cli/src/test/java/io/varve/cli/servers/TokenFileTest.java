package io.varve.cli.servers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.client.ClusterOptions;
import io.varve.config.MemoryBudget;
import io.varve.gateway.GatewayConfig;
import io.varve.gateway.GatewayConfigFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TokenFileTest {
  @TempDir Path directory;

  private GatewayConfig load(String more) throws IOException {
    String yaml =
        "{targets: 'a:1', identity: {mode: open}, otherClusters: [{targets: 'b:1', tokenFile: '%s'%s}]}"
            .formatted(directory.resolve("token"), more);
    return GatewayConfigFile.load(
        Files.writeString(directory.resolve("gateway.yaml"), yaml),
        GatewayConfigFile.overrides(),
        MemoryBudget.ofGateway(2L << 30));
  }

  @Test
  void anotherClustersTokenIsReadFromAFile() throws IOException {
    Files.writeString(directory.resolve("token"), "\uFEFFsecret\r\n");

    assertThat(load("").otherClusters())
        .containsExactly(ClusterOptions.of("b:1").withToken("secret"));
    assertThatThrownBy(() -> load(", token: other")).hasMessageContaining("cannot be combined");
  }

  @Test
  void missingOrEmptyTokenFileIsRejected() throws IOException {
    assertThatThrownBy(() -> load("")).hasMessageContainingAll("tokenFile", "cannot read");
    Files.writeString(directory.resolve("token"), "\n");
    assertThatThrownBy(() -> load("")).hasMessageContaining("tokenFile");
  }
}
