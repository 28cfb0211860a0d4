package io.varve.connect;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.cli.access.SecuredNodes;
import io.varve.client.VarveClient;
import io.varve.testing.Checkout;
import io.varve.testing.nodes.TestCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigValue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ValidationTest {
  private final VarveSourceConnector connector = new VarveSourceConnector();

  private Map<String, String> errors(Map<String, String> properties, String... changes) {
    Map<String, String> changed = new HashMap<>(properties);
    for (String change : changes) {
      String[] parts = change.split("=", 2);
      changed.compute(parts[0], (name, old) -> parts.length == 2 ? parts[1] : null);
    }
    Map<String, String> errors = new HashMap<>();
    for (ConfigValue value : connector.validate(changed).configValues()) {
      value.errorMessages().forEach(message -> errors.put(value.name(), message));
    }
    assertThat(errors).allSatisfy((name, message) -> assertThat(message).contains(name));
    return errors;
  }

  /** A change without a value removes the setting. */
  @ParameterizedTest
  @CsvSource({
    "varve.targets, varve.targets",
    "varve.targets=, varve.targets",
    "varve.targets=localhost, varve.targets",
    "varve.log, varve.log",
    "varve.log=, varve.log",
    "'varve.log=a,b', varve.log",
    "varve.log.prefix=tenant-, varve.log",
    "varve.filter.type=Placed, varve.filter.type",
    "varve.filter.source.type=, varve.filter.source.type",
    "varve.topic=${log}, varve.topic",
    "varve.topic=., varve.topic",
    "varve.topic=varve-heartbeats, varve.heartbeat.topic",
    "key.converter, key.converter",
    "key.converter=org.apache.kafka.connect.converters.ByteArrayConverter, key.converter",
    "varve.headers=ce_typ, varve.headers",
    "varve.mode=compacted, varve.mode",
    "varve.token=two words, varve.token",
    "varve.tls.ca.file=/no/such/file, varve.tls.ca.file",
    "varve.other.clusters=b, varve.cluster.b.targets",
    "varve.cluster.b.targets=127.0.0.1:1, varve.cluster.b.targets",
    "value.converter, value.converter",
    "errors.tolerance=all, errors.tolerance"
  })
  void errorNamesTheSetting(String change, String setting) {
    assertThat(errors(RunningConnector.properties("127.0.0.1:1", "varve.log=default"), change))
        .containsOnlyKeys(setting);
  }

  @ParameterizedTest
  @ValueSource(strings = {"*", "def"})
  void prefixOfTheDefaultLogsOfSeveralClustersIsRefused(String prefix) {
    Map<String, String> clusters =
        RunningConnector.properties(
            "127.0.0.1:1", "varve.other.clusters=b", "varve.cluster.b.targets=127.0.0.1:2");

    assertThat(errors(clusters, "varve.log.prefix=" + prefix)).containsOnlyKeys("varve.log.prefix");
  }

  @Test
  void nodeChecksTheLogAndTheFilter(@TempDir Path directory) {
    try (TestCluster node = TestCluster.whole(directory, 1).start().awaitReady()) {
      Map<String, String> valid = RunningConnector.properties(node.target(), "varve.log=default");
      String many = IntStream.range(0, 65).mapToObj(i -> "x" + i).collect(joining(","));

      assertThat(errors(valid)).isEmpty();
      assertThat(errors(valid, "varve.log", "varve.log.prefix=none-yet-")).isEmpty();
      assertThat(errors(valid, "varve.log", "varve.log.prefix=none-yet-", Settings.TYPES + "=A,"))
          .containsOnlyKeys(Settings.TYPES);
      assertThat(errors(valid, "varve.log=missing")).containsOnlyKeys("varve.log");
      for (String list :
          List.of(Settings.TYPES, Settings.EXCEPT_TYPES, Settings.SOURCE_PREFIXES, Settings.TAGS)) {
        assertThat(errors(valid, list + "=" + many)).containsOnlyKeys(list);
      }
    }
  }

  @Test
  @Tag("integration")
  void logThatTwoClustersHaveIsRefused(@TempDir Path one, @TempDir Path other) {
    try (TestCluster first = TestCluster.whole(one, 1).start().awaitReady();
        TestCluster second = TestCluster.whole(other, 1).start().awaitReady()) {
      Map<String, String> both =
          RunningConnector.properties(
              first.target(),
              "varve.log=orders",
              "varve.other.clusters=b",
              "varve.cluster.b.targets=" + second.target());

      createOrders(first);
      assertThat(errors(both)).isEmpty();
      createOrders(second);
      assertThat(errors(both).get("varve.log")).contains("several configured clusters");
    }
  }

  private static void createOrders(TestCluster cluster) {
    try (VarveClient client = VarveClient.builder().target(cluster.target()).build()) {
      client.logs().create("orders");
    }
  }

  @Test
  @Tag("integration")
  void securedClusterNeedsTlsAndATokenThatReads(@TempDir Path directory) throws IOException {
    try (SecuredNodes secured = new SecuredNodes(directory)) {
      secured.cli().run("log", "create", "tenant-a");
      secured.cli().run("append", "--log=tenant-a", "--source=s", "--type=Secret");
      String reader = token(secured, "read");
      Path files = directory.resolve("secrets/client");
      try (RunningConnector running =
          new RunningConnector(
              secured.nodes.addresses(),
              "varve.log.prefix=tenant-",
              "varve.token=" + reader,
              "varve.tls.ca.file=" + files.resolve("ca.crt"),
              "varve.tls.certificate.file=" + files.resolve("tls.crt"),
              "varve.tls.key.file=" + files.resolve("tls.key"))) {
        Map<String, String> valid = running.properties;

        assertThat(errors(valid)).isEmpty();
        assertThat(errors(valid, "varve.token")).containsOnlyKeys("varve.token");
        assertThat(errors(valid, "varve.token=" + token(secured, "append")))
            .containsOnlyKeys("varve.token");
        assertThat(
                errors(
                    valid,
                    "varve.tls.ca.file=" + files.resolve("tls.key"),
                    "varve.tls.certificate.file",
                    "varve.tls.key.file"))
            .containsOnlyKeys("varve.tls.ca.file");
        assertThat(errors(valid, "varve.tls.key.file=" + files.resolve("ca.crt")))
            .containsOnlyKeys("varve.tls.key.file");
        assertThat(errors(valid, "varve.tls.key.file")).containsOnlyKeys("varve.tls.key.file");
        assertThat(errors(valid, "varve.tls.certificate.file", "varve.tls.key.file"))
            .containsOnlyKeys("varve.tls.certificate.file");
        assertThat(
                errors(
                    valid, "varve.tls.ca.file", "varve.tls.certificate.file", "varve.tls.key.file"))
            .containsOnlyKeys("varve.targets");
        assertThat(connector.validate(valid).configValues().toString()).doesNotContain(reader);
        running.start(1).await(1);
        assertThat(running.headers("ce_type")).containsExactly("Secret");

        secured.cli().run("access", "revoke", "read");
        assertThat(running.awaitFailure()).contains("token");
      }
    }
  }

  private static String token(SecuredNodes secured, String right) throws IOException {
    var created =
        secured.cli().run("access", "create", right, "--rights=" + right, "--log=tenant-");
    assertThat(created.exit()).as(created.toString()).isZero();
    return created.out().strip();
  }

  @Test
  void malformedOffsetsAreRefused() {
    String identity = new UUID(1, 2).toString();
    for (Map<String, ?> offset :
        List.<Map<String, ?>>of(
            Map.of(),
            Map.of("position", 7),
            Map.of("position", "7", "identity", identity),
            Map.of("position", 7.5, "identity", identity),
            Map.of("position", -1, "identity", identity),
            Map.of("position", 7, "identiy", "x"),
            Map.of("position", 7, "identity", "x"))) {
      assertThatThrownBy(() -> connector.alterOffsets(Map.of(), Map.of(Map.of("log", "a"), offset)))
          .hasMessageContaining("offset of the log a");
    }
    assertThatThrownBy(() ->
            connector.alterOffsets(Map.of(), Map.of(Map.of("topic", "a"), Map.of("position", 7))))
        .hasMessageContaining("a partition must be");
  }

  @Test
  void referenceListsEverySetting() {
    String rows =
        connector.config().configKeys().values().stream()
            .map(key ->
                "| `%s` | %s | %s |\n".formatted(key.name, defaultOf(key), key.documentation))
            .collect(joining());

    assertThat(Checkout.file("docs/kafka-connect-reference.md")).content().contains(rows);
  }

  private static String defaultOf(ConfigDef.ConfigKey key) {
    if (!key.hasDefault()) {
      return "required";
    }
    String text = ConfigDef.convertToString(key.defaultValue, key.type);
    return text == null || text.isEmpty() ? "none" : "`" + text + "`";
  }
}
