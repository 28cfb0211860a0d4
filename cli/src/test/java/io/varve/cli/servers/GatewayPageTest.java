package io.varve.cli.servers;

import static io.varve.testing.Manual.snippet;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.ClusterOptions;
import io.varve.client.TlsOptions;
import io.varve.config.ConfigKey;
import io.varve.config.MemoryBudget;
import io.varve.gateway.GatewayConfig;
import io.varve.gateway.GatewayConfigFile;
import io.varve.gateway.identity.IdentityOptions;
import io.varve.gateway.identity.SecureCookie;
import io.varve.testing.Checkout;
import io.varve.testing.Ports;
import io.varve.testing.Programs;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks docs/gateway-reference.md against the parser, and loads the example configurations. */
class GatewayPageTest {

  private static final Path PAGE = Checkout.file("docs/gateway-reference.md");
  private static final Pattern ROW =
      Pattern.compile(
          "(?m)^\\| `([A-Za-z.]+)` \\| `([A-Z_]+)` \\| (\\w+) \\| ([^|]*) \\| ([^|]*)\\|");

  @TempDir Path directory;

  /** A row of the key table. A default or range in prose has no counterpart in the parser. */
  private record Row(String key, String variable, String kind, String otherwise, String range) {}

  @Test
  void documentedKeysMatchConfigParser() throws IOException {
    List<Row> documented = new ArrayList<>();
    for (Matcher row = ROW.matcher(Files.readString(PAGE)); row.find(); ) {
      documented.add(
          new Row(
              row.group(1),
              row.group(2),
              row.group(3),
              row.group(4).replace("`", "").strip(),
              row.group(5).strip()));
    }
    List<ConfigKey> keys = GatewayConfigFile.keys();

    assertThat(documented)
        .extracting(Row::key)
        .containsExactlyInAnyOrderElementsOf(keys.stream().map(ConfigKey::path).toList());
    for (ConfigKey key : keys) {
      Row row =
          documented.stream().filter(any -> any.key().equals(key.path())).findFirst().orElseThrow();
      assertThat(row.variable()).isEqualTo(key.variable());
      assertThat(row.kind()).as(key.path()).isEqualTo(key.kind());
      if (!key.defaultText().isEmpty()) {
        assertThat(row.otherwise()).as(key.path()).isEqualTo(key.defaultText());
      }
      if (!key.range().isEmpty()) {
        assertThat(row.range()).as(key.path()).isEqualTo(key.range());
      }
    }
  }

  @Test
  void pageListsExactlyTheRouteLabels() throws IOException {
    String list = Files.readString(PAGE).split("The `route` values are:", -1)[1];

    assertThat(matches("`([a-z-]+)`", list))
        .hasSameElementsAs(
            matches("\\bOperation(?:\\.of|\\.open)?\\(\\s*\"([^\"]+)\"", gatewaySources()));
  }

  @Test
  void httpApiPageShowsEveryPath() throws IOException {
    List<String> shown =
        matches("(/v1/[\\w/-]+)", Files.readString(Checkout.file("docs/http-api.md")));

    assertThat(matches("\"(/v1/[^\"]+)\"", gatewaySources()))
        .isNotEmpty()
        .allMatch(path ->
            shown.stream().anyMatch(one -> one.matches(path.replaceAll("\\{\\w+}", "[^/]+"))));
  }

  private static String gatewaySources() throws IOException {
    StringBuilder sources = new StringBuilder();
    try (Stream<Path> files = Files.walk(Checkout.file("gateway-http/src/main/java"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        sources.append(Files.readString(file));
      }
    }
    return sources.toString();
  }

  private static List<String> matches(String regex, String text) {
    return Pattern.compile(regex).matcher(text).results().map(match -> match.group(1)).toList();
  }

  @Test
  void environmentVariableNamesAreUnique() {
    assertThat(GatewayConfigFile.keys())
        .extracting(ConfigKey::variable)
        .doesNotHaveDuplicates()
        .contains("VARVE_TARGETS", "VARVE_IDENTITY_SIGNING_KEYS");
  }

  @Test
  void documentedGatewayConfigIsValid() throws IOException {
    Path file = Files.writeString(directory.resolve("gateway.yaml"), snippet("gateway-config"));

    GatewayConfig config =
        GatewayConfigFile.load(
            file, GatewayConfigFile.overrides(), MemoryBudget.ofGateway(2L << 30));

    assertThat(config.targets()).hasSize(3);
    assertThat(config.admin()).hasSize(3);
    assertThat(config.identity().signingKeys()).contains(Path.of("/etc/varve/signing-keys.json"));
    assertThat(config.identity().secureCookie()).isEqualTo(SecureCookie.OVER_TLS_OR_FORWARDED);
  }

  @Test
  void otherClustersHaveTheirOwnCredentials() throws IOException {
    Path file =
        Files.writeString(
            directory.resolve("gateway.yaml"),
            snippet("gateway-config") + "\n" + snippet("gateway-other-clusters"));
    GatewayConfig config =
        GatewayConfigFile.load(
            file, GatewayConfigFile.overrides(), MemoryBudget.ofGateway(2L << 30));

    assertThat(config.otherClusters())
        .containsExactly(
            ClusterOptions.of("b1:4520,b2:4520,b3:4520")
                .withTls(TlsOptions.trusting(Path.of("/etc/varve/b/ca.crt")))
                .withToken("TOKEN-OF-B"));
  }

  @Test
  void webApplicationExampleSetsAllowedOrigin() throws IOException {
    Path file = Files.writeString(directory.resolve("gateway.yaml"), snippet("web-gateway-config"));

    GatewayConfig config =
        GatewayConfigFile.load(
            file, GatewayConfigFile.overrides(), MemoryBudget.ofGateway(2L << 30));

    assertThat(config.allowedOrigins()).containsExactly("https://lists.example");
  }

  @Test
  void localFirstExampleGrantsAccessToBoards() throws IOException {
    Path file =
        Files.writeString(directory.resolve("gateway.yaml"), snippet("local-gateway-config"));

    IdentityOptions identity =
        GatewayConfigFile.load(
                file, GatewayConfigFile.overrides(), MemoryBudget.ofGateway(2L << 30))
            .identity();

    assertThat(identity.selfRegistration()).isTrue();
    assertThat(identity.defaultGrants().mayAppend("board/main")).isTrue();
    assertThat(identity.defaultGrants().mayRead("board/main")).isTrue();
    assertThat(identity.defaultGrants().mayAppend("meter/17")).isFalse();
  }

  @Tag("system")
  @Test
  void documentedNginxConfigIsValid() throws Exception {
    String example = snippet("gateway-nginx");
    assertThat(example).contains("listen 80;");
    int port = Ports.reserve();
    Path file =
        Files.writeString(
            directory.resolve("nginx.conf"),
            """
            pid %1$s/nginx.pid;
            error_log stderr;
            events {}
            http {
              access_log off;
              client_body_temp_path %1$s/body;
              proxy_temp_path %1$s/proxy;
              fastcgi_temp_path %1$s/fastcgi;
              uwsgi_temp_path %1$s/uwsgi;
              scgi_temp_path %1$s/scgi;
            %2$s
            }
            """
                .formatted(
                    directory, example.replace("listen 80;", "listen 127.0.0.1:" + port + ";")));

    Process nginx =
        new ProcessBuilder(
                Programs.find("nginx").toString(),
                "-t",
                "-p",
                directory.toString(),
                "-c",
                file.toString())
            .redirectErrorStream(true)
            .start();
    nginx.getOutputStream().close();
    String said = new String(nginx.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

    assertThat(nginx.waitFor(1, TimeUnit.MINUTES)).isTrue();
    assertThat(nginx.exitValue()).as(said).isZero();
  }
}
