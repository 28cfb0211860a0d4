package io.varve.gateway;

import static io.varve.testing.Manual.snippet;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.client.TlsOptions;
import io.varve.config.ConfigException;
import io.varve.config.ConfigKey;
import io.varve.config.HostAndPort;
import io.varve.config.MemoryBudget;
import io.varve.config.Overrides;
import io.varve.gateway.identity.Grants;
import io.varve.gateway.identity.IdentityMode;
import io.varve.gateway.identity.IdentityOptions;
import io.varve.gateway.identity.Issuer;
import io.varve.gateway.identity.SecureCookie;
import io.varve.gateway.sse.StreamOptions;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class GatewayConfigFileTest {

  private static final MemoryBudget MEMORY = MemoryBudget.ofGateway(2L << 30);

  private static final String MINIMAL = "targets: n1:4520\nidentity: {mode: open}\n";

  /** Every key, each with a value that is not its default. */
  private static final Map<String, String> ALL_SETTINGS =
      Map.ofEntries(
          Map.entry("listen", "0.0.0.0:4581"),
          Map.entry("adminListen", "0.0.0.0:4582"),
          Map.entry("allowedHosts", "dev.example"),
          Map.entry("targets", "n1:4520, n2:4520"),
          Map.entry("admin", "n1:4522, n2:4522"),
          Map.entry("log", "orders"),
          Map.entry("otherLogs", "tenant-, shared"),
          Map.entry("identity.logs", "shared"),
          Map.entry("allowedOrigins", "https://a.example, http://localhost:*"),
          Map.entry("deadline", "7s"),
          Map.entry("drain", "3s"),
          Map.entry("tls.certificateChain", "/tls/chain.pem"),
          Map.entry("tls.privateKey", "/tls/key.pem"),
          Map.entry("cluster.tls", "true"),
          Map.entry("cluster.trustedCertificates", "/tls/nodes.pem"),
          Map.entry("cluster.token", "s3cret"),
          Map.entry("cluster.certificateChain", "/tls/own.pem"),
          Map.entry("cluster.privateKey", "/tls/own.key"),
          Map.entry("tls.trustedCertificates", "/tls/devices.pem"),
          Map.entry("identity.administrators", "A".repeat(43)),
          Map.entry("identity.shareable", "projects/"),
          Map.entry("identity.mode", "keys"),
          Map.entry("identity.signingKeys", "/keys/keys.json"),
          Map.entry("identity.createSigningKeys", "true"),
          Map.entry("identity.audience", "shop"),
          Map.entry("identity.tokenLifetime", "5m"),
          Map.entry("identity.challengeLifetime", "30s"),
          Map.entry("identity.selfRegistration", "true"),
          Map.entry("identity.read", "*"),
          Map.entry("identity.append", "till/{client}/, shared/"),
          Map.entry("identity.appendTypes", "Sold, web.*"),
          Map.entry("identity.appendTags", "room"),
          Map.entry("identity.secureCookie", "over-tls-or-forwarded"),
          Map.entry("streams.streams", "77"),
          Map.entry("streams.perClient", "7"),
          Map.entry("streams.bufferBytes", "2MiB"),
          Map.entry("streams.ringBytes", "3MiB"),
          Map.entry("streams.heartbeat", "10s"),
          Map.entry("streams.stallLimit", "2m"),
          Map.entry("limits.connections", "99"),
          Map.entry("limits.waiters", "9"),
          Map.entry("limits.heldBodyBytes", "32MiB"),
          Map.entry("limits.heldPageBytes", "33MiB"),
          Map.entry("limits.requestTimeout", "80s"),
          Map.entry("limits.idleTimeout", "5s"));

  @TempDir Path directory;

  @Test
  void everyKeyReachesTheConfiguration() throws IOException {
    assertThat(ALL_SETTINGS.keySet())
        .containsExactlyInAnyOrderElementsOf(
            GatewayConfigFile.keys().stream().map(ConfigKey::path).toList());
    StringBuilder yaml = new StringBuilder();
    for (String section : List.of("", "tls", "cluster", "identity", "streams", "limits")) {
      yaml.append(section.isEmpty() ? "" : section + ":\n");
      ALL_SETTINGS.forEach((key, value) -> {
        int dot = key.indexOf('.');
        if (key.substring(0, Math.max(dot, 0)).equals(section)) {
          yaml.append(section.isEmpty() ? "" : "  ")
              .append(key.substring(dot + 1))
              .append(": \"")
              .append(value)
              .append("\"\n");
        }
      });
    }

    assertHasAllSettings(load(yaml.toString(), GatewayConfigFile.overrides()));
  }

  @Test
  void everyKeyHasAnEnvironmentVariableAndAFlag() throws IOException {
    Map<String, String> environment =
        ALL_SETTINGS.entrySet().stream()
            .collect(
                java.util.stream.Collectors.toMap(
                    entry -> new ConfigKey(entry.getKey(), "", "", "").variable(),
                    Map.Entry::getValue));
    assertThat(environment).hasSameSizeAs(ALL_SETTINGS);
    Overrides flags = GatewayConfigFile.overrides();
    ALL_SETTINGS.forEach((key, value) -> flags.set(key + "=" + value));

    assertHasAllSettings(load("", GatewayConfigFile.overrides().environment(environment)));
    assertHasAllSettings(load("", flags));
  }

  @Test
  void flagsOverrideEnvironmentWhichOverridesFile() throws IOException {
    Map<String, String> environment = Map.of("VARVE_DRAIN", "2s", "VARVE_LOG", "b");

    GatewayConfig config =
        load(
            MINIMAL + "drain: 1s\nlog: a\ndeadline: 4s\n",
            GatewayConfigFile.overrides().environment(environment).set("log=c"));

    assertThat(config.deadline()).isEqualTo(Duration.ofSeconds(4));
    assertThat(config.drain()).isEqualTo(Duration.ofSeconds(2));
    assertThat(config.log()).isEqualTo("c");
  }

  @ParameterizedTest
  @CsvSource({"True, true", "TRUE, true", "False, false", "FALSE, false"})
  void yamlBooleanSpellingsAreAccepted(String spelled, String meant) throws IOException {
    String yaml =
        "targets: n1:4520\nidentity: {signingKeys: /k, selfRegistration: %s, appendTypes: T, appendTags: none}\n";

    assertThat(load(yaml.formatted(spelled), GatewayConfigFile.overrides()))
        .isEqualTo(load(yaml.formatted(meant), GatewayConfigFile.overrides()));
  }

  @Test
  void minimalConfigUsesDefaults() throws IOException {
    Path keys = Path.of("/keys/keys.json");

    GatewayConfig open = load(MINIMAL, GatewayConfigFile.overrides());
    GatewayConfig known =
        load(
            "targets: n1:4520\nidentity: {signingKeys: " + keys + "}\n",
            GatewayConfigFile.overrides());

    InetSocketAddress listen = new InetSocketAddress(InetAddress.getLoopbackAddress(), 4580);
    assertThat(open)
        .isEqualTo(
            GatewayConfig.of(List.of("n1:4520"), IdentityOptions.open()).toBuilder()
                .listen(listen)
                .build());
    assertThat(known)
        .isEqualTo(
            GatewayConfig.of(List.of("n1:4520"), IdentityOptions.keys(keys)).toBuilder()
                .listen(listen)
                .build());
  }

  @Test
  void clusterTlsDefaultsToSystemTrustStore() throws IOException {
    assertThat(load(MINIMAL + "cluster: {tls: true}\n", GatewayConfigFile.overrides()).clusterTls())
        .contains(TlsOptions.systemTrust());
    assertThat(
            load(MINIMAL + "cluster: {tls: false}\n", GatewayConfigFile.overrides()).clusterTls())
        .isEmpty();
  }

  /** Checks the ranges that docs/gateway-reference.md documents. */
  @Test
  void numericSettingsAcceptBoundsAndRejectOutOfRangeValues() throws IOException {
    for (ConfigKey key : GatewayConfigFile.keys()) {
      if (key.range().isEmpty()) {
        continue;
      }
      List<String> ends = List.of(key.range().split(" to ", 2));
      for (String end : ends) {
        assertThat(load(MINIMAL, GatewayConfigFile.overrides().set(key.path() + "=" + end)))
            .as(key.path())
            .isNotNull();
      }
      assertThatThrownBy(() -> load(MINIMAL, GatewayConfigFile.overrides().set(key.path() + "=0")))
          .isInstanceOf(ConfigException.class)
          .hasMessageStartingWith("--set " + key.path() + ": '" + key.path() + "' must be ");
      String above = ends.get(1).replaceFirst("(\\d+)", "9$1");
      assertThatThrownBy(
              () -> load(MINIMAL, GatewayConfigFile.overrides().set(key.path() + "=" + above)))
          .isInstanceOf(ConfigException.class)
          .hasMessage(
              "--set "
                  + key.path()
                  + ": '"
                  + key.path()
                  + "' must be from "
                  + key.range()
                  + ", not '"
                  + above
                  + "'");
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "targets=,            | targets | at least one node is required",
        "targets=n1           | targets | not HOST:PORT: 'n1'",
        "targets=n1:0         | targets | the port must be 1 to 65535: 'n1:0'",
        "listen=4580          | listen | not HOST:PORT: '4580'",
        "listen=h:70000       | listen | the port must be 0 to 65535: 'h:70000'",
        "admin=n1             | admin | 'n1' is not HOST:PORT",
        "allowedOrigins=*     | allowedOrigins | '*' is not an origin such as",
        "allowedOrigins=https://a.example/ | allowedOrigins | is not an origin such as",
        "allowedOrigins=a.example | allowedOrigins | is not an origin such as",
        "drain=2m | drain | must be from 1ms to 1m",
        "deadline=0s | deadline | must be from 100ms to 20s",
        "limits.waiters=0 | limits.waiters | must be from 1 to 65536",
        "streams.streams=0 | streams.streams | must be from 1 to 1000000",
        "streams.bufferBytes=100 | streams.bufferBytes | must be from 1MiB to 16GiB",
        "streams.heartbeat=0s | streams.heartbeat | must be from 1s to 5m",
        "identity.tokenLifetime=25h | identity.tokenLifetime | must be from 10s to 1d",
        "identity.challengeLifetime=4s | identity.challengeLifetime | must be from 5s to 10m",
        "deadline=soon        | deadline | must be a duration",
        "tls.privateKey=k     | tls.certificateChain | needs both a certificateChain and its",
        "tls.certificateChain=c | tls.privateKey | needs both a certificateChain and its",
        "cluster.tls=yes      | cluster.tls | must be true or false",
        "identity.mode=closed | identity.mode | 'closed' is not one of [keys, open]",
        "identity.mode=keys   | identity.signingKeys | create one with 'varve token keygen --out"
            + " FILE'",
        "identity.audience=a b | identity.audience | printable ASCII",
        "identity.tokenLifetime=10500ms | identity.tokenLifetime | tokenLifetime must be 10 to"
            + " 86400 whole seconds: PT10.5S",
        "identity.challengeLifetime=5500ms | identity.challengeLifetime | challengeLifetime must be"
            + " 5 to 600 whole seconds: PT5.5S",
        "identity.selfRegistration=1 | identity.selfRegistration | must be true or false",
        "identity.read=shop/* | identity.read | write 'shop/' rather than 'shop/*'",
        "identity.append=a/*  | identity.append | write 'a/' rather than 'a/*'",
        "identity.secureCookie=never | identity.secureCookie | is not one of [over-tls,"
            + " over-tls-or-forwarded, always]",
        "limits.waiters=many  | limits.waiters | must be a whole number",
        "identity.administrators=* | identity.administrators | thumbprint",
        "identity.read=shop/till | identity.read | end it with a separator",
        "identity.append=a/,{client}/7 | identity.append | end it with a separator",
        "identity.shareable=projects | identity.shareable | end it with a separator",
        "identity.shareable=* | identity.shareable | literally",
        "identity.shareable=_varve/intents/ | identity.shareable | system sources",
        "identity.shareable=users/{sub}/ | identity.shareable | placeholders",
        "streams.bufferBytes=1MB | streams.bufferBytes | must be a number of bytes"
      })
  void invalidSettingErrorNamesKey(String setting, String key, String reason) {
    assertThatThrownBy(() -> load(MINIMAL, GatewayConfigFile.overrides().set(setting)))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("'" + key + "'")
        .hasMessageContaining(reason);
  }

  @Test
  void configFileErrorsNameLineKeyOrPath() {
    assertThatThrownBy(() -> load(MINIMAL + "limts: {}\n", GatewayConfigFile.overrides()))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("gateway.yaml: line 3: unknown key 'limts'; did you mean 'limits'?");
    assertThatThrownBy(
            () -> load(MINIMAL + "streams:\n  hartbeat: 1s\n", GatewayConfigFile.overrides()))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("line 4: unknown key 'streams.hartbeat'; did you mean");
    assertThatThrownBy(() -> load("identity: {mode: open}\n", GatewayConfigFile.overrides()))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("'targets' is required; set it there, or with VARVE_TARGETS");
    assertThatThrownBy(() ->
            GatewayConfigFile.load(
                directory.resolve("none.yaml"), GatewayConfigFile.overrides(), MEMORY))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("cannot read " + directory.resolve("none.yaml"));
  }

  @Test
  void memoryLimitsFitHeapUnlessConfigured() throws IOException {
    MemoryBudget small = MemoryBudget.ofGateway(512L << 20);

    GatewayConfig derived = load(MINIMAL, GatewayConfigFile.overrides(), small);
    GatewayConfig chosen =
        load(MINIMAL, GatewayConfigFile.overrides().set("streams.ringBytes=99MiB"), small);

    assertThat(
            derived.streams().bufferBytes()
                + derived.streams().ringBytes()
                + derived.limits().heldBodyBytes()
                + derived.limits().heldPageBytes())
        .isLessThan(small.heap() / 2);
    assertThat(chosen.streams().ringBytes()).isEqualTo(99 << 20);
    assertThat(load(MINIMAL, GatewayConfigFile.overrides()).streams())
        .as("with a full heap")
        .isEqualTo(StreamOptions.defaults());
  }

  private static void assertHasAllSettings(GatewayConfig config) {
    assertThat(config.listen()).isEqualTo(new InetSocketAddress("0.0.0.0", 4581));
    assertThat(config.adminPort().listen()).contains(new HostAndPort("0.0.0.0", 4582));
    assertThat(config.allowedHosts().names()).containsExactly("dev.example");
    assertThat(config.targets()).containsExactly("n1:4520", "n2:4520");
    assertThat(config.admin()).containsExactly("n1:4522", "n2:4522");
    assertThat(config.log()).isEqualTo("orders");
    assertThat(config.otherLogs()).containsExactly("tenant-", "shared");
    assertThat(config.allowedOrigins())
        .containsExactlyInAnyOrder("https://a.example", "http://localhost:*");
    assertThat(config.deadline()).isEqualTo(Duration.ofSeconds(7));
    assertThat(config.drain()).isEqualTo(Duration.ofSeconds(3));
    assertThat(config.tls())
        .contains(
            new TlsFiles(
                Path.of("/tls/chain.pem"),
                Path.of("/tls/key.pem"),
                Optional.of(Path.of("/tls/devices.pem"))));
    assertThat(config.clusterTls())
        .contains(
            TlsOptions.trusting(Path.of("/tls/nodes.pem"))
                .withCertificate(Path.of("/tls/own.pem"), Path.of("/tls/own.key")));
    assertThat(config.clusterToken()).contains("s3cret");
    assertThat(config.identity())
        .isEqualTo(
            new IdentityOptions(
                IdentityMode.KEYS,
                "shop",
                Optional.of(Path.of("/keys/keys.json")),
                true,
                Duration.ofMinutes(5),
                Duration.ofSeconds(30),
                true,
                new Grants(
                    List.of("*"),
                    List.of("till/{client}/", "shared/"),
                    List.of("Sold", "web.*"),
                    List.of("room"),
                    List.of("shared")),
                SecureCookie.OVER_TLS_OR_FORWARDED,
                List.of(),
                Set.of("A".repeat(43)),
                List.of("projects/")));
    assertThat(config.streams().maxStreams()).isEqualTo(77);
    assertThat(config.streams().maxStreamsPerClient()).isEqualTo(7);
    assertThat(config.streams().bufferBytes()).isEqualTo(2 << 20);
    assertThat(config.streams().ringBytes()).isEqualTo(3 << 20);
    assertThat(config.streams().heartbeat()).isEqualTo(Duration.ofSeconds(10));
    assertThat(config.streams().stallLimit()).isEqualTo(Duration.ofMinutes(2));
    assertThat(config.limits().connections()).isEqualTo(99);
    assertThat(config.limits().waiters()).isEqualTo(9);
    assertThat(config.limits().heldBodyBytes()).isEqualTo(32 << 20);
    assertThat(config.limits().requestTimeout()).isEqualTo(Duration.ofSeconds(80));
    assertThat(config.limits().idleTimeout()).isEqualTo(Duration.ofSeconds(5));
    assertThat(config.limits().heldPageBytes()).isEqualTo(33 << 20);
  }

  private GatewayConfig load(String yaml, Overrides overrides) throws IOException {
    return load(yaml, overrides, MEMORY);
  }

  private GatewayConfig load(String yaml, Overrides overrides, MemoryBudget memory)
      throws IOException {
    return GatewayConfigFile.load(
        Files.writeString(directory.resolve("gateway.yaml"), yaml), overrides, memory);
  }

  @Test
  void documentedIssuerConfigParsesAndInvalidVariantsFail(@TempDir Path home) throws IOException {
    String yaml = "targets: 'h:1'\n" + snippet("logins-issuer");
    Path file = Files.writeString(home.resolve("gateway.yaml"), yaml);
    Supplier<GatewayConfig> read =
        () ->
            GatewayConfigFile.load(
                file, GatewayConfigFile.overrides(), MemoryBudget.ofGateway(1L << 30));
    assertThat(read.get().identity().issuers().get(0).read().templates())
        .containsExactly("users/{sub}/", "tenants/{claim:tenant}/");

    Files.writeString(file, yaml.replace("https://login", "http://login"));
    assertThatThrownBy(read::get).hasMessageContaining("must begin with https://");
    Files.writeString(file, yaml + "    - {issuer: 'https://other.example.com', audience: a}\n");
    assertThatThrownBy(read::get).hasMessageContaining("userPrefix");

    // The first issuer's users keep their ids, and so their revocations and shares.
    Files.writeString(
        file,
        yaml
            + "    - {issuer: 'https://other.example.com', audience: a, userPrefix: 'partner:',"
            + " appendTypes: none, appendTags: none}\n");
    assertThat(read.get().identity().issuers())
        .map(Issuer::userPrefix)
        .containsExactly("", "partner:");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          selfRegistration: true                                | 'identity.appendTypes': selfRegistration needs
          selfRegistration: true, appendTypes: T                | 'identity.appendTags': selfRegistration needs
          selfRegistration: true, appendTags: none              | 'identity.appendTypes': selfRegistration needs
          appendTypes: T                                        | 'identity.appendTags': appendTypes and appendTags must be set together
          issuers: [{issuer: 'https://a', audience: a}]         | 'identity.issuers': the issuer https://a needs
          issuers: [{issuer: 'https://a', audience: a, appendTypes: T}] | 'identity.issuers': the issuer https://a needs
          """)
  void gatewayDoesNotStartWithoutItsLists(String identity, String message) {
    String yaml = "targets: 'h:1'\nidentity: {signingKeys: /k, " + identity + "}";

    assertThatThrownBy(() -> load(yaml, GatewayConfigFile.overrides()))
        .hasMessageContainingAll(message, "\n  appendTypes: ", "\n  appendTags: none");
  }

  @Test
  void issuerWithoutLogsOverlapsOneThatNamesTheDefaultLog() {
    String yaml =
        """
        targets: 'h:1'
        identity:
          signingKeys: /k
          issuers:
            - {issuer: 'https://a', audience: a, userPrefix: 'a:', read: 'u/{sub}/'}
            - {issuer: 'https://b', audience: a, userPrefix: 'b:', read: 'u/{sub}/', logs: default}
        """;

    assertThatThrownBy(() -> load(yaml, GatewayConfigFile.overrides()))
        .hasMessageContaining("could share sources");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          # the first issuer                | the second                          | refused
          read: 'users/{sub}/'              | read: 'users/{sub}/'                | true
          append: 'users/{sub}/'            | read: 'a/,users/{claim:id}/'        | true
          read: 'users/{sub}/'              | read: 'users/partner/{sub}/'        | true
          read: 'users/{sub}/'              | read: 'users/partner-{sub}/'        | true
          read: 'users/{sub}/'              | read: 'users/partner/'              | true
          read: 'users/{sub}/'              | read: 'users/{client}/'             | true
          read: 'users/{sub}-'              | read: 'users/{sub}/'                | true
          read: '{sub}/'                    | read: 'news/'                       | true
          read: 't/{path:g}/staff/'         | read: 't/{claim:g}/partner/'        | true
          read: n/, logs: 't-{claim:org}'   | read: n/, logs: 't-{claim:org}'     | true
          read: '*', logs: 't-{claim:org}'  | read: n/, logs: 't-p-{sub}'         | true
          read: n/, logs: 't-{claim:org}'   | read: n/, logs: t-acme              | true
          read: 'u/{sub}/'                  | read: 'u/{sub}/', logs: main        | true
          read: 'u/{sub}/', logs: t-        | read: 'u/{sub}/', logs: t-acme      | true
          read: 'users/{sub}/,news/'        | read: 'partners/{sub}/,news/'       | false
          read: 'users/{sub}/'              | read: 'users-p/{sub}/'              | false
          read: 'users/{sub}/'              | read: users/                        | false
          read: 'users/{sub}/'              | read: '*'                           | false
          read: 't/{claim:g}/staff/'        | read: 't/{claim:g}/partner/'        | false
          read: 'c/{client}/{sub}/'         | read: 'c/{client}/{sub}/'           | false
          read: 'u/{sub}/'                  | read: 'u/{sub}/', logs: default     | false
          read: 'u/{sub}/', logs: t-a       | read: 'u/{sub}/', logs: t-ab        | false
          read: n/, logs: 't-{claim:org}'   | read: n/, logs: 'p-{claim:org}'     | false
          read: n/, logs: 't-{claim:org}'   | read: n/, logs: t-                  | false
          read: a/, logs: 't-{claim:org}'   | read: b/, logs: 't-{claim:org}'     | false
          """)
  void issuersMustNotShareSourcesThroughAClaim(String one, String other, boolean refused)
      throws IOException {
    String template =
        """
        targets: 'h:1'
        log: main
        identity:
          signingKeys: /k
          appendTypes: T
          appendTags: none
          issuers:
            - {issuer: 'https://a', audience: a, userPrefix: 'a:', %s}
            - {issuer: 'https://b', audience: a, userPrefix: 'b:', %s}
        """;
    for (String yaml : List.of(template.formatted(one, other), template.formatted(other, one))) {
      if (refused) {
        assertThatThrownBy(() -> load(yaml, GatewayConfigFile.overrides()))
            .hasMessageContainingAll(
                "'identity.issuers'", "could share sources", "partners/{sub}/");
      } else {
        assertThat(load(yaml, GatewayConfigFile.overrides()).identity().issuers()).hasSize(2);
      }
    }
  }
}
