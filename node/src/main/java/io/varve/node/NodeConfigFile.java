package io.varve.node;

import io.varve.config.CacheSizes;
import io.varve.config.ConfigException;
import io.varve.config.ConfigKey;
import io.varve.config.ConfigSection;
import io.varve.config.HostAndPort;
import io.varve.config.MemoryBudget;
import io.varve.config.Overrides;
import io.varve.http.AdminOptions;
import io.varve.node.api.ApiOptions;
import io.varve.node.api.ConnectionOptions;
import io.varve.node.config.FoundingSettings;
import io.varve.node.config.JoinConfig;
import io.varve.node.config.MemberConfig;
import io.varve.node.config.QuotaOverride;
import io.varve.node.config.RaftTuning;
import io.varve.node.pipeline.LogQuota;
import io.varve.node.pipeline.PipelineOptions;
import io.varve.node.read.ReadLimits;
import io.varve.node.routing.RoutingOptions;
import io.varve.statemachine.StoreOptions;
import io.varve.statemachine.validation.AppendLimits;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Parses a node's YAML configuration, documented in docs/configuration.md. Sizes may be written
 * {@code 64KiB}, {@code 4MiB}, {@code 1GiB}, durations {@code 500ms}, {@code 2s}, {@code 1m}.
 * Unknown keys are rejected.
 */
final class NodeConfigFile {

  private static final int MIB = 1 << 20;

  /** An append of this size fits the Raft log's buffers, including its labels. */
  private static final int MAX_APPEND_BYTES = 4 * MIB;

  /** Describes a default that depends on the available memory. */
  private static final String BY_MEMORY = "by memory";

  /** A minimal configuration. Parsing it looks up every key. */
  private static final String MINIMAL =
      "nodeId: n\ndataDirectory: d\nmembers: [{id: n, peerAddress: 'h:1', clientAddress: 'h:2'}]";

  private NodeConfigFile() {}

  /** Returns a configuration whose only use is its default sizes. */
  static NodeConfig defaults(MemoryBudget memory) {
    return parse(MINIMAL, new Overrides(List.of()), memory);
  }

  /** Returns all keys in parsing order, except those inside a member entry. */
  static List<ConfigKey> keys() {
    List<ConfigKey> keys = new ArrayList<>();
    NodeConfig _ = read(ConfigSection.recorded(MINIMAL, keys::add), MemoryBudget.embedded());
    return keys;
  }

  /**
   * Parses YAML text.
   *
   * @throws ConfigException if a value is invalid or missing
   */
  static NodeConfig parse(String yaml) {
    return parse(yaml, new Overrides(List.of()), MemoryBudget.embedded());
  }

  /**
   * Parses YAML text and applies overrides.
   *
   * @param memory determines the default sizes
   * @throws ConfigException if a value is invalid or missing
   */
  static NodeConfig parse(String yaml, Overrides overrides, MemoryBudget memory) {
    return read(ConfigSection.ofYaml(yaml, "", overrides), memory);
  }

  /** Parses a file and applies overrides. Errors name the file and line. */
  static NodeConfig load(Path file, Overrides overrides, MemoryBudget memory) {
    return read(ConfigSection.ofFile(file, overrides), memory);
  }

  /** Reads only the sizes from which a node's heap is derived. */
  static CacheSizes cacheSizes(Path file, Overrides overrides) {
    return cacheSizes(ConfigSection.ofFile(file, overrides).section("tuning"));
  }

  private static CacheSizes cacheSizes(ConfigSection tuning) {
    return new CacheSizes(
        tuning.optionalBytes("historyCacheBytes", BY_MEMORY, 0, 1L << 40),
        tuning.optionalBytes("blockCacheBytes", BY_MEMORY, MIB, 1L << 40),
        tuning.optionalBytes("writeBufferBytes", BY_MEMORY, MIB, 1L << 40));
  }

  private static NodeConfig read(ConfigSection root, MemoryBudget budget) {
    try (ConfigSection file = root) {
      String nodeId = file.text("nodeId");
      Path dataDirectory = directory(file, "dataDirectory");
      List<String> contacts = contacts(file);
      List<MemberConfig> members =
          members(contacts.isEmpty() ? file.sections("members") : file.sectionsOrNone("members"));
      MemberConfig self = self(file, nodeId, members, !contacts.isEmpty());
      Optional<JoinConfig> joining =
          contacts.isEmpty() ? Optional.empty() : Optional.of(new JoinConfig(self, contacts));
      NodeConfig defaults = NodeConfig.of(self, dataDirectory, members, joining);
      NodeConfig.Builder config =
          defaults.toBuilder()
              .listen(listen(file, "listen").orElse(defaults.listen()))
              .peerListen(listen(file, "peerListen"))
              .admin(AdminOptions.read(file));
      String clientDomain = clientDomain(file);
      try (ConfigSection section = file.section("founding")) {
        config.founding(founding(section));
      }
      try (ConfigSection section = file.section("limits")) {
        config.limits(limits(section));
      }
      try (ConfigSection overload = file.section("overload");
          ConfigSection server = file.section("server");
          ConfigSection tls = file.section("tls");
          ConfigSection security = file.section("security");
          ConfigSection tuning = file.section("tuning")) {
        MemoryBudget memory = budget.with(cacheSizes(tuning));
        return config
            .pipeline(pipeline(overload, tuning, memory))
            .routing(routing(overload, memory))
            .reads(reads(overload, tuning, memory))
            .api(api(overload, server, tuning, clientDomain))
            .raft(raft(tuning, memory))
            .scrubBytesPerSecond(
                tuning.bytes("scrubBytesPerSecond", defaults.scrubBytesPerSecond(), 0, 1L << 40))
            .security(SecuritySettings.read(file, tls, security))
            .build();
      }
    }
  }

  private static List<String> contacts(ConfigSection file) {
    List<String> contacts = file.texts("join", List.of());
    contacts.forEach(contact -> requireAddress(file, "join", contact));
    return contacts;
  }

  /** Returns this node's member entry; a joining node's is built from the top-level keys. */
  private static MemberConfig self(
      ConfigSection file, String nodeId, List<MemberConfig> members, boolean joins) {
    String peerAddress = address(file, "peerAddress");
    String clientAddress = address(file, "clientAddress");
    Optional<MemberConfig> listed =
        members.stream().filter(member -> member.id().equals(nodeId)).findFirst();
    if (listed.isPresent()) {
      return listed.get();
    }
    if (!joins) {
      throw file.refused(
          "nodeId", "'" + nodeId + "' is not a member; the members are " + ids(members));
    }
    if (!MemberConfig.isId(nodeId)) {
      throw file.refused("nodeId", MemberConfig.ID_RULE);
    }
    MemberConfig self =
        new MemberConfig(
            nodeId,
            peerAddress.isEmpty() ? file.text("peerAddress") : peerAddress,
            clientAddress.isEmpty() ? file.text("clientAddress") : clientAddress);
    Map<String, String> taken = new HashMap<>();
    for (MemberConfig member : members) {
      taken.put(member.peerAddress().toLowerCase(Locale.ROOT), addressOf("peerAddress", member));
      taken.put(
          member.clientAddress().toLowerCase(Locale.ROOT), addressOf("clientAddress", member));
    }
    requireOwn(file, "peerAddress", peerAddress, nodeId, taken);
    requireOwn(file, "clientAddress", clientAddress, nodeId, taken);
    return self;
  }

  private static String address(ConfigSection file, String key) {
    String text = file.text(key, "");
    if (!text.isEmpty()) {
      requireAddress(file, key, text);
    }
    return text;
  }

  private static String addressOf(String key, MemberConfig member) {
    return "the " + key + " of '" + member.id() + "'";
  }

  private static List<MemberConfig> members(List<ConfigSection> sections) {
    List<MemberConfig> members = new ArrayList<>();
    Set<String> ids = new HashSet<>();
    Map<String, String> addresses = new HashMap<>();
    for (ConfigSection section : sections) {
      try (section) {
        MemberConfig member =
            new MemberConfig(
                section.text("id"), section.text("peerAddress"), section.text("clientAddress"));
        requireAddress(section, "peerAddress", member.peerAddress());
        requireAddress(section, "clientAddress", member.clientAddress());
        if (!MemberConfig.isId(member.id())) {
          throw section.refused("id", MemberConfig.ID_RULE);
        }
        if (!ids.add(member.id())) {
          throw section.refused("id", "'" + member.id() + "' occurs twice");
        }
        requireOwn(section, "peerAddress", member.peerAddress(), member.id(), addresses);
        requireOwn(section, "clientAddress", member.clientAddress(), member.id(), addresses);
        members.add(member);
      }
    }
    return members;
  }

  /** Rejects an address shared by two members, or by the client and peer ports. */
  private static void requireOwn(
      ConfigSection section, String key, String address, String id, Map<String, String> taken) {
    String before =
        taken.putIfAbsent(address.toLowerCase(Locale.ROOT), "the " + key + " of '" + id + "'");
    if (before != null) {
      throw section.refused(key, address + " is " + before + " already");
    }
  }

  private static String ids(List<MemberConfig> members) {
    return members.stream().map(MemberConfig::id).collect(Collectors.joining(", "));
  }

  private static Path directory(ConfigSection section, String key) {
    String text = section.text(key);
    try {
      return Path.of(text);
    } catch (InvalidPathException e) {
      throw section.refused(key, "not a path: " + e.getMessage());
    }
  }

  private static void requireAddress(ConfigSection section, String key, String text) {
    try {
      var _ = HostAndPort.parse(text);
    } catch (IllegalArgumentException e) {
      throw section.refused(key, e.getMessage());
    }
  }

  /** Returns the bind address, if configured. */
  private static Optional<HostAndPort> listen(ConfigSection file, String key) {
    String text = file.text(key, "");
    try {
      return text.isEmpty() ? Optional.empty() : Optional.of(HostAndPort.parseListen(text, 1));
    } catch (IllegalArgumentException e) {
      throw file.refused(key, e.getMessage());
    }
  }

  private static FoundingSettings founding(ConfigSection section) {
    FoundingSettings defaults = FoundingSettings.defaults();
    return new FoundingSettings(
        defaults.log(),
        section.number("dedupWindow", defaults.dedupWindow(), 1, 1_000_000_000),
        section.number("scopeStepLimit", defaults.scopeStepLimit(), 1, 100_000_000));
  }

  private static AppendLimits limits(ConfigSection section) {
    AppendLimits defaults = AppendLimits.defaults();
    return new AppendLimits(
        section.bytes("payloadBytes", defaults.payloadBytes(), 1, MAX_APPEND_BYTES),
        section.bytes("appendBytes", defaults.appendBytes(), 1, MAX_APPEND_BYTES),
        section.number("events", defaults.events(), 1, 4_096),
        section.bytes("metadataBytes", defaults.metadataBytes(), 0, MIB),
        section.number("conditions", defaults.conditions(), 0, 1_024),
        section.number("filterItems", defaults.filterItems(), 1, 256),
        section.number("types", defaults.types(), 1, 1_024),
        section.number("tags", defaults.tags(), 0, 256),
        section.number("nameBytes", defaults.nameBytes(), 1, 512));
  }

  private static PipelineOptions pipeline(
      ConfigSection overload, ConfigSection tuning, MemoryBudget memory) {
    PipelineOptions defaults = PipelineOptions.defaults();
    return defaults.toBuilder()
        .maxQueuedAppends(
            overload.number("queuedAppends", defaults.maxQueuedAppends(), 1, 10_000_000))
        .maxQueuedBytes(
            overload.bytes(
                "queuedBytes", NodeHeap.defaultQueuedBytes(memory), BY_MEMORY, 1, 1L << 40))
        .logQuota(
            new LogQuota(
                overload.number("logAppendsPerSecond", 0, 0, QuotaOverride.MAX_APPENDS_PER_SECOND),
                overload.bytes("logBytes", 0, 0, 1L << 40)))
        .maxInFlight(tuning.number("entriesInFlight", defaults.maxInFlight(), 1, 16))
        .build();
  }

  private static RoutingOptions routing(ConfigSection overload, MemoryBudget memory) {
    RoutingOptions defaults = RoutingOptions.defaults();
    return new RoutingOptions(
        overload.number("heldAppends", defaults.maxHeldAppends(), 1, 10_000_000),
        overload.bytes(
            "heldBytes", NodeHeap.defaultHeldBytes(memory), BY_MEMORY, MAX_APPEND_BYTES, 1L << 40),
        defaults.tick());
  }

  private static ReadLimits reads(
      ConfigSection overload, ConfigSection tuning, MemoryBudget memory) {
    ReadLimits defaults = ReadLimits.defaults();
    return defaults.toBuilder()
        .maxStreams(overload.number("streams", defaults.maxStreams(), 1, 1_000_000))
        .workers(tuning.number("readWorkers", defaults.workers(), 1, 256))
        .historyCacheBytes(memory.historyCache())
        .historyDiskBytes(tuning.optionalBytes("historyDiskBytes", "by disk", 0, 1L << 40))
        .build();
  }

  private static ApiOptions api(
      ConfigSection overload, ConfigSection server, ConfigSection tuning, String clientDomain) {
    ApiOptions defaults = ApiOptions.defaults();
    return defaults.toBuilder()
        .maxCallsPerConnection(
            overload.number("callsPerConnection", defaults.maxCallsPerConnection(), 1, 1_000_000))
        .drain(tuning.duration("drain", defaults.drain(), Duration.ZERO, Duration.ofMinutes(10)))
        .connections(connections(overload, server))
        .clientDomain(clientDomain)
        .build();
  }

  private static String clientDomain(ConfigSection file) {
    String domain = file.text("clientDomain", "");
    if (!domain.matches("([A-Za-z0-9-]{1,63}(\\.[A-Za-z0-9-]{1,63}){0,8})?")) {
      throw file.refused(
          "clientDomain", "must be a DNS name such as shop.svc, not '" + domain + "'");
    }
    return domain;
  }

  private static ConnectionOptions connections(ConfigSection overload, ConfigSection server) {
    ConnectionOptions defaults = ConnectionOptions.defaults();
    return defaults.toBuilder()
        .maxConnections(overload.number("connections", defaults.maxConnections(), 1, 1_000_000))
        .keepAliveTime(
            server.duration(
                "keepAliveTime",
                defaults.keepAliveTime(),
                Duration.ofSeconds(1),
                Duration.ofMinutes(60)))
        .keepAliveTimeout(
            server.duration(
                "keepAliveTimeout",
                defaults.keepAliveTimeout(),
                Duration.ofSeconds(1),
                Duration.ofMinutes(10)))
        .minClientKeepAlive(
            server.duration(
                "minClientKeepAlive",
                defaults.minClientKeepAlive(),
                Duration.ofMillis(100),
                Duration.ofMinutes(60)))
        .connectionIdle(
            server.duration(
                "connectionIdle",
                defaults.connectionIdle(),
                Duration.ofSeconds(1),
                Duration.ofMinutes(1_440)))
        .build();
  }

  private static RaftTuning raft(ConfigSection tuning, MemoryBudget memory) {
    RaftTuning defaults = RaftTuning.defaults();
    StoreOptions store = defaults.store();
    Duration min =
        tuning.duration(
            "electionTimeoutMin",
            defaults.electionTimeoutMin(),
            Duration.ofMillis(100),
            Duration.ofMinutes(1));
    Duration max =
        tuning.duration(
            "electionTimeoutMax",
            min.compareTo(defaults.electionTimeoutMax()) > 0
                ? min.multipliedBy(2)
                : defaults.electionTimeoutMax(),
            Duration.ofMillis(100),
            Duration.ofMinutes(2));
    if (max.compareTo(min) < 0) {
      throw tuning.refused("electionTimeoutMax", "must not be less than electionTimeoutMin");
    }
    long segment =
        tuning.bytes(
            "logSegmentBytes",
            NodeHeap.defaultSegmentBytes(memory),
            BY_MEMORY,
            MIB,
            Integer.MAX_VALUE);
    return defaults.toBuilder()
        .electionTimeoutMin(min)
        .electionTimeoutMax(max)
        .logSegmentBytes(segment)
        .logPreallocatedBytes(Math.min(segment, defaults.logPreallocatedBytes()))
        .logCacheBytes(memory.ofHeap(16, defaults.entryBytes(), defaults.logCacheBytes()))
        .pendingBytes(memory.ofHeap(16, defaults.entryBytes(), defaults.pendingBytes()))
        .snapshotLogBytes(
            tuning.bytes("snapshotLogBytes", defaults.snapshotLogBytes(), MIB, 1L << 40))
        .diskReserveBytes(
            tuning.bytes("diskReserveBytes", defaults.diskReserveBytes(), 0, 1L << 50))
        .refillBytesPerSecond(
            tuning.bytes("refillBytesPerSecond", defaults.refillBytesPerSecond(), 0, 1L << 40))
        .retryCacheExpiry(
            tuning.duration(
                "retryCacheExpiry",
                defaults.retryCacheExpiry(),
                Duration.ofMillis(1),
                Duration.ofMinutes(10)))
        .store(
            store.toBuilder()
                .blockCacheBytes(memory.blockCache())
                .writeBufferBytes(memory.writeBuffers())
                .nameCacheBytes(memory.ofHeap(8, MIB, store.nameCacheBytes()))
                .build())
        .build();
  }
}
