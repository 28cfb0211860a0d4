package io.varve.cli.certs;

import static io.varve.testing.Manual.snippet;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.cli.Cli;
import io.varve.cli.access.SecuredNodes;
import io.varve.client.NewEvent;
import io.varve.client.TlsOptions;
import io.varve.client.UnauthenticatedException;
import io.varve.client.VarveClient;
import io.varve.config.MemoryBudget;
import io.varve.gateway.GatewayConfig;
import io.varve.gateway.GatewayConfigFile;
import io.varve.node.NodeConfig;
import io.varve.node.VarveNode;
import io.varve.node.config.MemberConfig;
import io.varve.node.security.AccessToken;
import io.varve.node.security.Security;
import io.varve.testing.Ports;
import io.varve.tls.Pem;
import io.varve.tls.ReloadingTrustManager;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("integration")
class CertsCommandTest {
  @TempDir private static Path secrets;
  @TempDir private Path directory;

  @BeforeAll
  static void create() {
    assertThat(certs(secrets, "--members", "a.example,192.0.2.2,2001:db8::3").exit()).isZero();
  }

  private static Cli.Result certs(Path out, String... flags) {
    return new Cli()
        .run(
            Stream.concat(Stream.of("certs", "--out", out.toString()), Stream.of(flags))
                .toArray(String[]::new));
  }

  /** Writes a configuration whose files are where {@code varve certs} has put them. */
  private Path installed(String yaml) throws IOException {
    return Files.writeString(
        directory.resolve("installed.yaml"),
        yaml.replaceAll("/etc/varve/(\\w+)-tls", secrets + "/$1"));
  }

  @Test
  void generatedFilesConfigureASecuredCluster() throws IOException {
    String yaml = Files.readString(secrets.resolve("node.yaml"));
    NodeConfig node = NodeConfig.load(installed(yaml + "nodeId: node-2\n"));
    assertThat(node.members())
        .extracting(MemberConfig::peerAddress)
        .containsExactly("a.example:4521", "192.0.2.2:4521", "[2001:db8::3]:4521");

    GatewayConfig gateway =
        GatewayConfigFile.load(
            installed(Files.readString(secrets.resolve("gateway.yaml"))),
            GatewayConfigFile.overrides(),
            MemoryBudget.embedded());
    String administrator =
        SecuredNodes.variables(secrets.resolve("administrator.sh")).get("VARVE_TOKEN");
    for (String token : List.of(administrator, gateway.clusterToken().orElseThrow())) {
      assertThat(((Security.Secured) node.security()).tokens().grantOf(AccessToken.hashOf(token)))
          .isPresent();
    }
    for (String file : List.of("node.yaml", "gateway.yaml", "node.env", "administrator.sh")) {
      assertThat(Files.getPosixFilePermissions(secrets.resolve(file)))
          .isEqualTo(PosixFilePermissions.fromString("rw-------"));
    }
  }

  @Test
  void renewalKeepsNamesAndEditedFiles() throws IOException {
    certs(directory, "--members", "a.example", "--gateway-host", "web.example");
    String edited = Files.readString(directory.resolve("node.yaml")) + "# edited\n";
    Files.writeString(directory.resolve("node.yaml"), edited);

    assertThat(certs(directory, "--host", "b.example").out()).startsWith("renewed");
    assertThat(names("node")).contains("a.example", "b.example").doesNotHaveDuplicates();
    assertThat(names("gateway")).contains("web.example").doesNotContain("a.example");

    assertThat(certs(directory, "--members", "a.example").err()).contains("node.yaml differs");
    assertThat(directory.resolve("node.yaml")).hasContent(edited);
  }

  private List<String> names(String holder) throws IOException {
    return ReloadingTrustManager.names(
        Pem.certificates(directory.resolve(holder + "/tls.crt")).getFirst());
  }

  @ParameterizedTest
  @ValueSource(strings = {"a.example,A.example", "*.nodes.example", "a.example:4520", "a,,b"})
  void unfitMemberIsRefusedBeforeAnythingIsWritten(String members) {
    assertThat(certs(directory, "--members", members).err()).contains("--members: '");
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void documentedConfigurationLoadsButNotWithInsecure() throws IOException {
    NodeConfig config = NodeConfig.load(installed(snippet("configuration-example")));
    assertThat(config.members()).hasSize(3);
    assertThat(config.limits().payloadBytes()).isEqualTo(256 << 10);
    assertThat(config.reads().workers()).isEqualTo(4);

    Path both = installed(snippet("configuration-example") + "insecure: true\n");
    assertThatThrownBy(() -> NodeConfig.load(both)).hasMessageContaining("always requires tokens");
  }

  @Test
  void nodeWithOnlyTlsRequiresTokensAndItsCertificateAdministers() throws IOException {
    String address = Ports.reserveAddress();
    Path file =
        installed(
            """
            nodeId: n
            dataDirectory: %s
            members: [{id: n, clientAddress: '%s', peerAddress: '%s'}]
            tls:
              certificateChain: /etc/varve/node-tls/tls.crt
              privateKey: /etc/varve/node-tls/tls.key
              trustedCertificates: /etc/varve/node-tls/ca.crt
            """
                .formatted(directory.resolve("data"), address, Ports.reserveAddress()));
    NewEvent event = NewEvent.builder("s", "T").build();
    try (var _ = VarveNode.start(NodeConfig.load(file));
        VarveClient asNode = client(address, "node");
        VarveClient asService = client(address, "client")) {
      asNode.logs().create("administered");
      assertThatThrownBy(() -> asService.append(event))
          .isInstanceOf(UnauthenticatedException.class)
          .hasMessageContaining("requires an access token");
    }
  }

  private static VarveClient client(String address, String holder) {
    Path files = secrets.resolve(holder);
    return VarveClient.builder()
        .target(address)
        .deadline(Duration.ofMinutes(1))
        .tls(
            TlsOptions.trusting(files.resolve("ca.crt"))
                .withCertificate(files.resolve("tls.crt"), files.resolve("tls.key")))
        .build();
  }
}
