package io.varve.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.config.ConfigException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ExposureTest {
  @TempDir private Path directory;

  private NodeConfig config(String client, String peer, String more) {
    return NodeConfigFile.parse(
        """
        nodeId: n1
        dataDirectory: %s
        members: [{id: n1, clientAddress: '%s:4520', peerAddress: '%s:4521'}]
        %s
        """
            .formatted(directory.resolve("data"), client, peer, more));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          192.0.2.1 | 127.0.0.1 | ''                        | clients at 192.0.2.1:4520
          127.0.0.1 | 192.0.2.1 | ''                        | peers at 192.0.2.1:4521
          127.0.0.1 | 127.0.0.1 | listen: 0.0.0.0:4520      | clients at 0.0.0.0:4520
          127.0.0.1 | 127.0.0.1 | peerListen: "[::]:4521"   | peers at [::]:4521
          127.0.0.1 | 127.0.0.1 | adminListen: 0.0.0.0:4522 | metrics at 0.0.0.0:4522
          """)
  void nodeWithoutTlsServesTheNetworkOnlyIfInsecure(
      String client, String peer, String more, String exposed) {
    assertThatThrownBy(() -> VarveNode.start(config(client, peer, more)).close())
        .isInstanceOf(ConfigException.class)
        .hasMessageContainingAll(
            "would serve " + exposed + ".",
            "varve certs --out secrets --members " + client,
            "insecure: true");
    assertThat(directory).isEmptyDirectory();

    assertThat(Exposure.check(config(client, peer, more + "\ninsecure: true")))
        .contains("insecure: it serves " + exposed + " without TLS or tokens");
  }

  @ParameterizedTest
  @ValueSource(strings = {"127.0.0.1", "127.0.1.1", "localhost", "[::1]"})
  void loopbackNeedsNoSetting(String host) {
    assertThat(Exposure.check(config(host, host, ""))).isEmpty();
    assertThat(Exposure.check(config(host, host, "insecure: true"))).isEmpty();
  }

  @Test
  void joiningNodeIsToldToCopyItsClustersSettings() {
    NodeConfig joining =
        NodeConfigFile.parse(
            "{nodeId: n4, dataDirectory: d, join: '192.0.2.1:1', clientAddress: '192.0.2.4:1', peerAddress: '192.0.2.4:2'}");
    assertThatThrownBy(() -> Exposure.check(joining))
        .hasMessageContaining("copy the tls and security settings")
        .hasMessageNotContaining("--members");
  }

  @Test
  void advertisedAddressesDoNotCount() {
    String local = "listen: 127.0.0.1:4520\npeerListen: 127.0.0.1:4521";
    assertThat(Exposure.check(config("192.0.2.1", "192.0.2.1", local))).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"administratorHashes", "backupHashes", "gatewayTokens"})
  void tokensNeedTls(String key) {
    String tokens = "insecure: true\nsecurity: {%s: %s}".formatted(key, "ab".repeat(32));
    assertThatThrownBy(() -> config("127.0.0.1", "127.0.0.1", tokens))
        .hasMessageContaining("'security." + key + "': tokens need tls");
  }
}
