package io.varve.gateway;

import io.varve.client.ClusterOptions;
import io.varve.client.TlsOptions;
import io.varve.config.ConfigException;
import io.varve.config.ConfigKey;
import io.varve.config.ConfigSection;
import io.varve.config.HostAndPort;
import io.varve.config.MemoryBudget;
import io.varve.config.Overrides;
import io.varve.gateway.endpoints.Limits;
import io.varve.gateway.identity.ClaimLogs;
import io.varve.gateway.identity.ClaimPrefixes;
import io.varve.gateway.identity.Grants;
import io.varve.gateway.identity.IdentityMode;
import io.varve.gateway.identity.IdentityOptions;
import io.varve.gateway.identity.IdentityRecords;
import io.varve.gateway.identity.Issuer;
import io.varve.gateway.identity.IssuerOverlap;
import io.varve.gateway.identity.SecureCookie;
import io.varve.gateway.sse.StreamOptions;
import io.varve.http.AdminOptions;
import io.varve.http.AllowedHosts;
import io.varve.sources.LogNames;
import io.varve.sources.SourcePrefixes;
import io.varve.text.SavedText;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Parses a gateway's YAML configuration, which follows the node's conventions; see
 * docs/gateway-reference.md. Lists are comma-separated strings. Unknown keys are rejected.
 */
public final class GatewayConfigFile {

  private static final String MINIMAL = "targets: 'h:1'\nidentity: {mode: open}";
  private static final Duration SECOND = Duration.ofSeconds(1);
  private static final long MIB = 1L << 20;

  /** Displayed default of settings derived from available memory. */
  private static final String BY_MEMORY = "by memory";

  private GatewayConfigFile() {}

  /** Returns all keys, in the order they are read. */
  public static List<ConfigKey> keys() {
    List<ConfigKey> keys = new ArrayList<>();
    GatewayConfig _ =
        read(ConfigSection.recorded(MINIMAL, keys::add), MemoryBudget.ofGateway(1L << 30));
    return keys;
  }

  /** Returns an empty set of overrides for the gateway's keys. */
  public static Overrides overrides() {
    return new Overrides(keys());
  }

  /**
   * Reads a file and applies the overrides.
   *
   * @param memory determines the default buffer sizes
   * @throws ConfigException if the file is unreadable, invalid or incomplete
   */
  public static GatewayConfig load(Path file, Overrides overrides, MemoryBudget memory) {
    return read(ConfigSection.ofFile(file, overrides), memory);
  }

  private static GatewayConfig read(ConfigSection root, MemoryBudget memory) {
    try (ConfigSection file = root) {
      HostAndPort listen = listen(file);
      AdminOptions adminPort = AdminOptions.read(file);
      List<String> targets = targets(file);
      String log = file.text("log", "");
      IdentityOptions identity;
      try (ConfigSection section = file.section("identity")) {
        identity = identity(section, LogNames.isDefault(log) ? LogNames.DEFAULT : log);
      }
      GatewayConfig defaults = file.taken("targets", () -> GatewayConfig.of(targets, identity));
      GatewayConfig.Builder config =
          defaults.toBuilder()
              .listen(new InetSocketAddress(listen.host(), listen.port()))
              .adminPort(adminPort)
              .log(log)
              .otherLogs(logs(file, "otherLogs"));
      // Building after each key attributes the record's error to that key.
      file.taken("admin", config.admin(file.texts("admin", List.of()))::build);
      file.taken(
          "allowedOrigins",
          config.allowedOrigins(new LinkedHashSet<>(file.texts("allowedOrigins", List.of())))
              ::build);
      Set<String> hosts = Set.copyOf(file.texts("allowedHosts", List.of()));
      config.allowedHosts(file.taken("allowedHosts", () -> new AllowedHosts(hosts)));
      config.deadline(
          file.duration(
              "deadline", defaults.deadline(), Duration.ofMillis(100), Duration.ofSeconds(20)));
      config.drain(
          file.duration("drain", defaults.drain(), Duration.ofMillis(1), Duration.ofMinutes(1)));
      try (ConfigSection section = file.section("tls")) {
        tls(section).ifPresent(config::tls);
      }
      try (ConfigSection section = file.section("cluster")) {
        clusterTls(section).ifPresent(config::clusterTls);
        token(section).ifPresent(config::clusterToken);
      }
      config.otherClusters(
          file.sectionsOrNone("otherClusters").stream()
              .map(GatewayConfigFile::otherCluster)
              .toList());
      try (ConfigSection section = file.section("streams")) {
        config.streams(streams(section, memory));
      }
      try (ConfigSection section = file.section("limits")) {
        return config.limits(limits(section, memory)).build();
      }
    }
  }

  private static HostAndPort listen(ConfigSection file) {
    try {
      return HostAndPort.parseListen(file.text("listen", "127.0.0.1:4580"), 0);
    } catch (IllegalArgumentException e) {
      throw file.refused("listen", e.getMessage());
    }
  }

  private static Optional<TlsFiles> tls(ConfigSection section) {
    String chain = section.text("certificateChain", "");
    String key = section.text("privateKey", "");
    Optional<Path> trusted = file(section, "trustedCertificates");
    if (chain.isEmpty() && key.isEmpty() && trusted.isEmpty()) {
      return Optional.empty();
    }
    if (chain.isEmpty() || key.isEmpty()) {
      throw section.refused(
          chain.isEmpty() ? "certificateChain" : "privateKey",
          "tls needs both a certificateChain and its privateKey");
    }
    return Optional.of(
        new TlsFiles(
            path(section, "certificateChain", chain), path(section, "privateKey", key), trusted));
  }

  private static List<String> targets(ConfigSection section) {
    List<String> targets = section.texts("targets");
    for (String target : targets) {
      HostAndPort _ = section.taken("targets", () -> HostAndPort.parse(target));
    }
    return targets;
  }

  private static ClusterOptions otherCluster(ConfigSection section) {
    try (section) {
      List<String> targets = targets(section);
      Optional<TlsOptions> tls = clusterTls(section);
      ClusterOptions cluster =
          section.taken("targets", () -> new ClusterOptions(targets, tls, Optional.empty()));
      Optional<String> token = token(section);
      Optional<Path> tokenFile = file(section, "tokenFile");
      if (tokenFile.isEmpty()) {
        return section.taken("token", () -> token.map(cluster::withToken).orElse(cluster));
      }
      if (token.isPresent()) {
        throw section.refused("tokenFile", "cannot be combined with token");
      }
      return section.taken("tokenFile", () -> cluster.withToken(readToken(tokenFile.get())));
    }
  }

  private static String readToken(Path file) {
    try {
      return SavedText.read(file).strip();
    } catch (IOException e) {
      throw new IllegalArgumentException("cannot read " + file + ": " + e, e);
    }
  }

  private static Optional<TlsOptions> clusterTls(ConfigSection section) {
    boolean encrypted = section.flag("tls", false);
    Optional<Path> trusted = file(section, "trustedCertificates");
    Optional<Path> chain = file(section, "certificateChain");
    Optional<Path> key = file(section, "privateKey");
    TlsOptions tls = section.taken("privateKey", () -> new TlsOptions(trusted, chain, key));
    return encrypted || trusted.isPresent() || chain.isPresent()
        ? Optional.of(tls)
        : Optional.empty();
  }

  private static Optional<String> token(ConfigSection section) {
    return Optional.of(section.text("token", "")).filter(text -> !text.isEmpty());
  }

  private static Issuer issuer(ConfigSection section) {
    try (section) {
      String url = section.text("issuer");
      String audience = section.text("audience");
      String userPrefix = section.text("userPrefix", "");
      ClaimPrefixes read =
          section.taken("read", () -> new ClaimPrefixes(section.texts("read", List.of())));
      ClaimPrefixes append =
          section.taken("append", () -> new ClaimPrefixes(section.texts("append", List.of())));
      Optional<String> jwksUri =
          Optional.of(section.text("jwksUri", "")).filter(text -> !text.isEmpty());
      Optional<Path> trusted = file(section, "trustedCertificates");
      Optional<String> claim =
          Optional.of(section.text("audienceClaim", "")).filter(text -> !text.isEmpty());
      Grants lists = allowLists(section);
      ClaimLogs logs = section.taken("logs", () -> new ClaimLogs(section.texts("logs", List.of())));
      return section.taken(
          "issuer",
          () ->
              new Issuer(
                  url,
                  audience,
                  claim,
                  userPrefix,
                  read,
                  append,
                  lists.appendTypes(),
                  lists.appendTags(),
                  jwksUri,
                  trusted,
                  logs));
    }
  }

  private static List<String> prefixes(ConfigSection section, String key, List<String> defaults) {
    List<String> prefixes = section.texts(key, defaults);
    for (String prefix : prefixes) {
      Optional<String> why = SourcePrefixes.whyOpenEnded(prefix);
      if (why.isPresent()) {
        throw section.refused(key, why.get());
      }
    }
    return prefixes;
  }

  private static List<String> logs(ConfigSection section, String key) {
    List<String> named = section.texts(key, List.of());
    return section.taken(key, () -> Grants.everything().in(named).logs());
  }

  /** Returns grants that hold only the section's validated types and tag names. */
  private static Grants allowLists(ConfigSection section) {
    List<String> types = section.texts("appendTypes", List.of());
    List<String> tags = section.texts("appendTags", List.of());
    Grants typed =
        section.taken(
            "appendTypes", () -> new Grants(List.of(), List.of()).allowing(types, List.of()));
    return section.taken("appendTags", () -> typed.allowing(types, tags));
  }

  private static Optional<Path> file(ConfigSection section, String key) {
    return Optional.of(section.text(key, ""))
        .filter(text -> !text.isEmpty())
        .map(text -> path(section, key, text));
  }

  private static IdentityOptions identity(ConfigSection section, String log) {
    IdentityMode mode = choice(section, "mode", IdentityMode.KEYS);
    String keys = section.text("signingKeys", "");
    if (mode == IdentityMode.KEYS && keys.isEmpty()) {
      throw section.refused(
          "signingKeys",
          "must name a file when mode is 'keys'; create one with 'varve token keygen --out FILE'");
    }
    IdentityOptions defaults =
        mode == IdentityMode.KEYS
            ? IdentityOptions.keys(path(section, "signingKeys", keys))
            : IdentityOptions.open();
    String audience = section.text("audience", defaults.audience());
    Duration token =
        wholeSeconds(
            section,
            "tokenLifetime",
            defaults.tokenLifetime(),
            Duration.ofSeconds(10),
            IdentityOptions.MAX_TOKEN_LIFETIME);
    Duration challenge =
        wholeSeconds(
            section,
            "challengeLifetime",
            defaults.challengeLifetime(),
            Duration.ofSeconds(5),
            Duration.ofMinutes(10));
    boolean register = section.flag("selfRegistration", defaults.selfRegistration());
    boolean create = section.flag("createSigningKeys", defaults.createSigningKeys());
    List<String> read = prefixes(section, "read", defaults.defaultGrants().read());
    List<String> append = prefixes(section, "append", defaults.defaultGrants().append());
    Grants lists = allowLists(section);
    List<String> logs = logs(section, "logs");
    SecureCookie secure = choice(section, "secureCookie", defaults.secureCookie());
    List<String> administrators = section.texts("administrators", List.of());
    administrators.forEach(
        id -> section.taken("administrators", () -> IdentityRecords.requireClientId(id)));
    List<Issuer> issuers =
        section.sectionsOrNone("issuers").stream().map(GatewayConfigFile::issuer).toList();
    section.taken("issuers", () -> IssuerOverlap.requireNone(issuers, log));
    Grants reading = section.taken("read", () -> new Grants(read, List.of()));
    Grants appending = section.taken("append", () -> new Grants(List.of(), append));
    List<String> shareable = section.texts("shareable", List.of());
    IdentityOptions.Builder options = defaults.toBuilder();
    section.taken("shareable", options.shareable(shareable)::build);
    section.taken("audience", options.audience(audience)::build);
    options
        .selfRegistration(register)
        .defaultGrants(
            new Grants(
                reading.read(), appending.append(), lists.appendTypes(), lists.appendTags(), logs));
    section.taken(lists.appendTypes().isEmpty() ? "appendTypes" : "appendTags", options::build);
    section.taken("issuers", options.issuers(issuers)::build);
    return options
        .tokenLifetime(token)
        .challengeLifetime(challenge)
        .createSigningKeys(create)
        .secureCookie(secure)
        .administrators(Set.copyOf(administrators))
        .build();
  }

  private static StreamOptions streams(ConfigSection section, MemoryBudget memory) {
    StreamOptions defaults = StreamOptions.defaults();
    return defaults.toBuilder()
        .maxStreams(section.number("streams", defaults.maxStreams(), 1, 1_000_000))
        .maxStreamsPerClient(section.number("perClient", defaults.maxStreamsPerClient(), 1, 10_000))
        .bufferBytes(
            section.bytes(
                "bufferBytes", GatewayHeap.defaultBufferBytes(memory), BY_MEMORY, MIB, 16L << 30))
        .ringBytes(
            section.bytes(
                "ringBytes", GatewayHeap.defaultRingBytes(memory), BY_MEMORY, MIB, 16L << 30))
        .heartbeat(
            section.duration("heartbeat", defaults.heartbeat(), SECOND, Duration.ofMinutes(5)))
        .stallLimit(
            section.duration("stallLimit", defaults.stallLimit(), SECOND, Duration.ofHours(1)))
        .build();
  }

  private static Limits limits(ConfigSection section, MemoryBudget memory) {
    Limits defaults = Limits.defaults();
    return defaults.toBuilder()
        .connections(section.number("connections", defaults.connections(), 1, 1_000_000))
        .waiters(section.number("waiters", defaults.waiters(), 1, 65_536))
        .heldBodyBytes(
            section.bytes(
                "heldBodyBytes",
                GatewayHeap.defaultHeldBodyBytes(memory),
                BY_MEMORY,
                defaults.bodyBytes(),
                16L << 30))
        .readers(GatewayHeap.readers(memory))
        .heldPageBytes(
            section.bytes(
                "heldPageBytes",
                GatewayHeap.defaultHeldPageBytes(memory),
                BY_MEMORY,
                16 * MIB,
                16L << 30))
        .requestTimeout(
            section.duration(
                "requestTimeout", defaults.requestTimeout(), SECOND, Duration.ofMinutes(10)))
        .idleTimeout(
            section.duration("idleTimeout", defaults.idleTimeout(), SECOND, Duration.ofMinutes(10)))
        .build();
  }

  private static Duration wholeSeconds(
      ConfigSection section, String key, Duration otherwise, Duration min, Duration max) {
    Duration value = section.duration(key, otherwise, min, max);
    if (value.toNanosPart() != 0) {
      String range = min.toSeconds() + " to " + max.toSeconds();
      throw section.refused(key, key + " must be " + range + " whole seconds: " + value);
    }
    return value;
  }

  /** Reads an enum constant written in kebab case. */
  private static <E extends Enum<E>> E choice(ConfigSection section, String key, E otherwise) {
    String text = section.text(key, word(otherwise));
    E[] all = otherwise.getDeclaringClass().getEnumConstants();
    return Stream.of(all)
        .filter(one -> word(one).equals(text))
        .findFirst()
        .orElseThrow(() ->
            section.refused(
                key,
                "'"
                    + text
                    + "' is not one of "
                    + Stream.of(all).map(GatewayConfigFile::word).toList()));
  }

  private static String word(Enum<?> one) {
    return one.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  private static Path path(ConfigSection section, String key, String text) {
    try {
      return Path.of(text);
    } catch (InvalidPathException e) {
      throw section.refused(key, "'" + text + "' is not a valid path: " + e.getReason());
    }
  }
}
