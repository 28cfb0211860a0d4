package io.varve.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.config.ConfigException;
import io.varve.config.HostAndPort;
import io.varve.config.MemoryBudget;
import io.varve.config.Overrides;
import io.varve.node.api.ConnectionOptions;
import io.varve.node.config.JoinConfig;
import io.varve.node.config.MemberConfig;
import io.varve.node.config.RaftTuning;
import io.varve.statemachine.StoreOptions;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class NodeConfigTest {

  private static final String MINIMAL =
      """
      nodeId: n1
      dataDirectory: /data
      members:
        - id: n1
          peerAddress: 10.0.0.1:4521
          clientAddress: 10.0.0.1:4520
      """;

  @Test
  void minimalConfigUsesDefaults() {
    NodeConfig config = NodeConfigFile.parse(MINIMAL);
    assertThat(config)
        .usingRecursiveComparison()
        .ignoringFields("pipeline.clock", "pipeline.nanoTime", "pipeline.saltSeeds")
        .isEqualTo(NodeConfig.of("n1", Path.of("/data"), config.members()));
    assertThat(config.listen()).isEqualTo(new HostAndPort("10.0.0.1", 4520));
    assertThat(config.limits().appendBytes()).isEqualTo(4 << 20);
  }

  @Test
  void sizesDeriveFromMemoryBudgetUnlessConfigured() {
    MemoryBudget small = MemoryBudget.ofNode(512L << 20);
    Overrides none = new Overrides(List.of());

    NodeConfig derived = NodeConfigFile.parse(MINIMAL, none, small);
    NodeConfig chosen =
        NodeConfigFile.parse(
            MINIMAL + "tuning: {blockCacheBytes: 1GiB}\noverload: {heldBytes: 5MiB}\n",
            none,
            small);

    assertThat(derived.raft().store().blockCacheBytes()).isEqualTo(small.blockCache());
    assertThat(derived.raft().store().writeBufferBytes()).isEqualTo(small.writeBuffers());
    assertThat(
            derived.routing().maxHeldBytes()
                + derived.pipeline().maxQueuedBytes()
                + derived.raft().pendingBytes()
                + derived.raft().logSegmentBytes()
                + derived.raft().logCacheBytes())
        .isLessThan(small.heap() * 3 / 5);
    assertThat(chosen.raft().store().blockCacheBytes()).isEqualTo(1 << 30);
    assertThat(chosen.routing().maxHeldBytes()).isEqualTo(5 << 20);
    assertThat(
            NodeConfigFile.parse(MINIMAL, none, MemoryBudget.ofNode(8L << 30)).raft().toBuilder()
                .store(StoreOptions.defaults())
                .build())
        .as("with a full heap")
        .isEqualTo(RaftTuning.defaults());
  }

  @Test
  void fullConfigIsParsed() {
    NodeConfig config =
        NodeConfigFile.parse(
            """
            # A comment
            nodeId: node-2
            dataDirectory: /var/lib/varve
            listen: 0.0.0.0:4520
            peerListen: "[::]:4521"
            adminListen: 0.0.0.0:4522
            members:
              - id: node-1
                peerAddress: 10.0.0.1:4521
                clientAddress: 10.0.0.1:4520
              - {id: node-2, peerAddress: "[::1]:4521", clientAddress: "[::1]:4520"}
            founding:
              dedupWindow: 1_000
              scopeStepLimit: 500
            limits:
              payloadBytes: 64KiB
              appendBytes: 1MiB
              events: 10
              metadataBytes: 100
              conditions: 3
              filterItems: 4
              types: 5
              tags: 6
              nameBytes: 77
            overload:
              queuedAppends: 100
              queuedBytes: 1 MiB
              heldAppends: 200
              heldBytes: 8MiB
              streams: 300
              callsPerConnection: 400
              connections: 500
            server:
              keepAliveTime: 10s
              keepAliveTimeout: 3s
              minClientKeepAlive: 500ms
              connectionIdle: 1m
            tuning:
              entriesInFlight: 2
              readWorkers: 4
              drain: 5s
              electionTimeoutMin: 300ms
              electionTimeoutMax: 1m
              snapshotLogBytes: 1GiB
              blockCacheBytes: 128MiB
              writeBufferBytes: 32MiB
            """);
    assertThat(config.nodeId()).isEqualTo("node-2");
    assertThat(config.dataDirectory()).isEqualTo(Path.of("/var/lib/varve"));
    assertThat(config.listen()).isEqualTo(new HostAndPort("0.0.0.0", 4520));
    assertThat(config.peerListen()).contains(new HostAndPort("::", 4521));
    assertThat(config.admin().listen()).contains(new HostAndPort("0.0.0.0", 4522));
    assertThat(config.members())
        .extracting(member -> member.clientAddress())
        .isEqualTo(List.of("10.0.0.1:4520", "[::1]:4520"));
    assertThat(config.founding().dedupWindow()).isEqualTo(1_000);
    assertThat(config.founding().scopeStepLimit()).isEqualTo(500);
    assertThat(config.limits().payloadBytes()).isEqualTo(65_536);
    assertThat(config.limits().nameBytes()).isEqualTo(77);
    assertThat(config.pipeline().maxQueuedAppends()).isEqualTo(100);
    assertThat(config.pipeline().maxQueuedBytes()).isEqualTo(1 << 20);
    assertThat(config.pipeline().maxInFlight()).isEqualTo(2);
    assertThat(config.routing().maxHeldAppends()).isEqualTo(200);
    assertThat(config.reads().maxStreams()).isEqualTo(300);
    assertThat(config.reads().workers()).isEqualTo(4);
    assertThat(config.api().maxCallsPerConnection()).isEqualTo(400);
    assertThat(config.api().drain()).isEqualTo(Duration.ofSeconds(5));
    assertThat(config.api().connections())
        .isEqualTo(
            new ConnectionOptions(
                500,
                Duration.ofSeconds(10),
                Duration.ofSeconds(3),
                Duration.ofMillis(500),
                Duration.ofMinutes(1)));
    assertThat(config.raft().electionTimeoutMin()).isEqualTo(Duration.ofMillis(300));
    assertThat(config.raft().electionTimeoutMax()).isEqualTo(Duration.ofMinutes(1));
    assertThat(config.raft().snapshotLogBytes()).isEqualTo(1L << 30);
    assertThat(config.raft().store().blockCacheBytes()).isEqualTo(128L << 20);
    assertThat(config.raft().store().writeBufferBytes()).isEqualTo(32L << 20);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          limts: {}                        | line 7: unknown key 'limts'; did you mean 'limits'? Valid keys: adminListen, clientAddress, clientDomain
          limits: {events: 0}              | line 7: 'limits.events' must be from 1 to 4096, not '0'
          limits: {events: many}           | line 7: 'limits.events' must be a whole number from 1 to 4096, not 'many'
          limits: {payloadBytes: 1MB}      | line 7: 'limits.payloadBytes' must be a number of bytes, such as
          limits: {appendBytes: 5MiB}      | line 7: 'limits.appendBytes' must be from 1 to 4MiB, not '5MiB'
          limits: {colour: red}            | line 7: unknown key 'limits.colour'
          limits: 7                        | line 7: 'limits' must be a section, not a value
          tuning: {drain: 2}               | line 7: 'tuning.drain' must be a duration such as 30s (up to 9 digits, then ms, s, m, h or d), not '2'
          tuning: {drain: 11m}             | line 7: 'tuning.drain' must be from 0s to 10m, not '11m'
          tuning: {drain: 999999999d}      | line 7: 'tuning.drain' must be from 0s to 10m, not '999999999d'
          tuning: {electionTimeoutMin: 2s, electionTimeoutMax: 1s} | line 7: 'tuning.electionTimeoutMax': must not be less
          insecure: yes                    | line 7: 'insecure': must be true or false
          listen: here                     | line 7: 'listen': not HOST:PORT: 'here'
          peerListen: ':4521'              | line 7: 'peerListen': not HOST:PORT: ':4521'
          peerListen: here:0               | line 7: 'peerListen': the port must be 1 to 65535: 'here:0'
          adminListen: 4522                | line 7: 'adminListen': not HOST:PORT: '4522'
          adminListen: '[node-1]:4522'     | line 7: 'adminListen': not HOST:PORT, nor [IPv6 address]:PORT: '[node-1]:4522'
          listen: [a, b]                   | line 7: 'listen' must be a value, not a list
          nodeId: n1                       | line 7: 'nodeId' is set twice
          '"unclosed'                      | invalid YAML: while scanning a quoted scalar in
          """)
  void invalidSettingIsRejectedWithLocation(String line, String message) {
    assertThatThrownBy(() -> NodeConfigFile.parse(MINIMAL + line + "\n"))
        .isInstanceOf(ConfigException.class)
        .hasMessageStartingWith(message);
  }

  @Test
  void adminPortDefaultsToLoopbackAndCanBeDisabled() {
    assertThat(NodeConfigFile.parse(MINIMAL).admin().listen())
        .contains(new HostAndPort("127.0.0.1", 0));
    assertThat(NodeConfigFile.parse(MINIMAL + "adminListen: none\n").admin().listen()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"[::1]:4520", "::1:4520"})
  void ipv6ListenAddressMayOmitBrackets(String address) {
    NodeConfig config =
        NodeConfigFile.parse(
            MINIMAL
                + "listen: '%s'\npeerListen: '%s'\nadminListen: '%s'\n"
                    .formatted(address, address, address));
    HostAndPort loopback = new HostAndPort("::1", 4520);
    assertThat(loopback.text()).isEqualTo("[::1]:4520");
    assertThat(config.listen()).isEqualTo(loopback);
    assertThat(config.peerListen()).contains(loopback);
    assertThat(config.admin().listen()).contains(loopback);
  }

  @Test
  void ipv6MemberAddressRequiresBrackets() {
    String member = MINIMAL + "  - {id: n2, peerAddress: '::1:1', clientAddress: 'h:2'}\n";
    assertThatThrownBy(() -> NodeConfigFile.parse(member))
        .hasMessage(
            "line 7: 'members[1].peerAddress': an IPv6 address must be in brackets: '[::1]:1', not"
                + " '::1:1'");
  }

  @Test
  void incompleteConfigErrorNamesMissingPart() {
    assertThatThrownBy(() -> NodeConfigFile.parse(""))
        .hasMessage("line 1: 'nodeId' is required; set it there, or with VARVE_NODE_ID or --set");
    assertThatThrownBy(() -> NodeConfigFile.parse("nodeId: n1\ndataDirectory: /d\n"))
        .hasMessageStartingWith("line 1: 'members' is required; set it there, or with VARVE_MEM");
    assertThatThrownBy(
            () -> NodeConfigFile.parse("nodeId: n1\ndataDirectory: /d\nmembers:\n  - id: n1\n"))
        .hasMessage("line 4: 'members[0].peerAddress' is required");
    assertThatThrownBy(() -> NodeConfigFile.parse(MINIMAL.replace("nodeId: n1", "nodeId: n9")))
        .hasMessage("line 1: 'nodeId': 'n9' is not a member; the members are n1");
    assertThatThrownBy(() -> NodeConfigFile.parse("just text"))
        .hasMessage("line 1: expected keys, found a value");
    // Text copied from a web page often has no-break spaces.
    assertThatThrownBy(() -> NodeConfigFile.parse("nodeId:\u00a0n1"))
        .hasMessageContaining("expected keys")
        .hasMessageContaining("no-break space");
  }

  @Test
  void joinConfigIsParsedAndValidated() {
    String own = "peerAddress: 10.0.0.4:4521\nclientAddress: 10.0.0.4:4520\n";
    String joins = "nodeId: n4\ndataDirectory: /d\njoin: 10.0.0.1:4520, 10.0.0.2:4520\n" + own;

    NodeConfig config = NodeConfigFile.parse(joins);

    assertThat(config.joining())
        .contains(
            new JoinConfig(
                new MemberConfig("n4", "10.0.0.4:4521", "10.0.0.4:4520"),
                List.of("10.0.0.1:4520", "10.0.0.2:4520")));
    assertThat(config.members()).isEmpty();
    assertThat(config.listen()).isEqualTo(new HostAndPort("10.0.0.4", 4520));
    assertThat(config.cluster().self().id()).isEqualTo("n4");

    // With a file shared by all nodes, a listed member uses its addresses from the list.
    String shared = MINIMAL + "join: 10.0.0.1:4520\n" + own;
    assertThat(NodeConfigFile.parse(shared).cluster().self().peerAddress())
        .isEqualTo("10.0.0.1:4521");
    assertThat(
            NodeConfigFile.parse(shared.replace("nodeId: n1", "nodeId: n4"))
                .cluster()
                .self()
                .peerAddress())
        .isEqualTo("10.0.0.4:4521");

    assertThatThrownBy(() -> NodeConfigFile.parse(joins.replace("peerAddress: 10.0.0.4:4521", "")))
        .hasMessage(
            "line 1: 'peerAddress' is required; set it there, or with VARVE_PEER_ADDRESS or --set");
    assertThatThrownBy(() -> NodeConfigFile.parse(joins.replace("nodeId: n4", "nodeId: n/4")))
        .hasMessage("line 1: 'nodeId': an id must have 1 to 64 characters of A-Za-z0-9._-");
    assertThatThrownBy(() -> NodeConfigFile.parse(joins.replace("4521", "4520")))
        .hasMessage("line 5: 'clientAddress': 10.0.0.4:4520 is the peerAddress of 'n4' already");
  }

  @Test
  void duplicateOrMalformedMembersAreRejected() {
    String twice = MINIMAL + "  - {id: n1, peerAddress: 'h:1', clientAddress: 'h:2'}\n";
    assertThatThrownBy(() -> NodeConfigFile.parse(twice))
        .hasMessage("line 7: 'members[1].id': 'n1' occurs twice");
    String port = MINIMAL + "  - {id: n2, peerAddress: 'h:70000', clientAddress: 'h:2'}\n";
    assertThatThrownBy(() -> NodeConfigFile.parse(port))
        .hasMessageStartingWith("line 7: 'members[1].peerAddress': the port must be 1 to 65535");
    String id = MINIMAL + "  - {id: 'n 2', peerAddress: 'h:1', clientAddress: 'h:2'}\n";
    assertThatThrownBy(() -> NodeConfigFile.parse(id))
        .hasMessageStartingWith("line 7: 'members[1].id': an id must have 1 to 64 characters");
  }

  @ParameterizedTest
  @CsvSource({
    "N1:1, h:4, peerAddress, N1:1 is the peerAddress of 'n1' already",
    "h:3, n1:2, clientAddress, n1:2 is the clientAddress of 'n1' already",
    "h:3, n1:1, clientAddress, n1:1 is the peerAddress of 'n1' already",
    "h:3, h:3, clientAddress, h:3 is the peerAddress of 'n2' already"
  })
  void duplicateAddressIsRejected(String peer, String client, String key, String message) {
    String members =
        "nodeId: n1\ndataDirectory: /d\nmembers:\n"
            + "  - {id: n1, peerAddress: 'n1:1', clientAddress: 'n1:2'}\n"
            + "  - {id: n2, peerAddress: '%s', clientAddress: '%s'}\n".formatted(peer, client);
    assertThatThrownBy(() -> NodeConfigFile.parse(members))
        .hasMessage("line 5: 'members[1]." + key + "': " + message);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"dataDir", "data_directory", "data-dir", "DataDirectory", "datadirectroy"})
  void misspelledRequiredKeyGetsSuggestion(String key) {
    assertThatThrownBy(() -> NodeConfigFile.parse("nodeId: n1\n" + key + ": /d\n"))
        .hasMessage(
            "line 2: unknown key '"
                + key
                + "'; did you mean 'dataDirectory'? That key is required");
  }

  /** Editors and shells on Windows write one. */
  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
  void fileMayStartWithByteOrderMark(String encoding, @TempDir Path directory) throws IOException {
    Path file = directory.resolve("node.yaml");
    String text = "\uFEFF" + MINIMAL.replace("/data", "/data # Köln").replace("\n", "\r\n");
    Files.write(file, text.getBytes(Charset.forName(encoding)));

    assertThat(NodeConfig.load(file).members()).isEqualTo(NodeConfigFile.parse(MINIMAL).members());
  }

  @Test
  void legacyEncodingIsRejectedWithLineNumber(@TempDir Path directory) throws IOException {
    Path file = directory.resolve("node.yaml");
    Files.write(file, MINIMAL.replace("/data", "/Köln").getBytes(StandardCharsets.ISO_8859_1));

    assertThatThrownBy(() -> NodeConfig.load(file))
        .hasMessage(file + ": line 2 is not UTF-8: save the file as UTF-8");
  }

  @Test
  void loadErrorsIncludeFilePath(@TempDir Path directory) throws IOException {
    Path file = directory.resolve("node.yaml");
    assertThatThrownBy(() -> NodeConfig.load(file)).hasMessageStartingWith("cannot read " + file);
    Files.writeString(file, "nodeId: n1\n");
    assertThatThrownBy(() -> NodeConfig.load(file))
        .hasMessageStartingWith(file + ": line 1: 'dataDirectory' is required");
    Files.writeString(file, MINIMAL);
    assertThat(NodeConfig.load(file).nodeId()).isEqualTo("n1");
  }
}
