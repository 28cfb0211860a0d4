package io.varve.pekko;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import io.varve.client.ClusterOptions;
import io.varve.client.TlsOptions;
import io.varve.client.VarveClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Reads a journal's block of the configuration, such as {@code varve.pekko.journal}. */
final class Settings {
  static final String DEFAULT_PATH = "varve.pekko";

  private static final String CALL_TIMEOUT = "circuit-breaker.call-timeout";
  private static final Config CLUSTER_DEFAULTS =
      ConfigFactory.parseString(
          """
          target = "", token = "", tls { enabled = off, ca-file = "", certificate-file = "", key-file = "" }
          """);

  /** For a block that an application has written out, rather than copied from the reference. */
  private static final Config JOURNAL_DEFAULTS =
      ConfigFactory.parseString("snapshot-log = \"\", timeout = 8s");

  private static final Set<String> JOURNAL_KEYS =
      Set.of(
          "log",
          "snapshot-log",
          "timeout",
          "learn-addresses",
          "other-clusters",
          "event-adapters",
          "event-adapter-bindings",
          "write-response-global-order");

  private Settings() {}

  /** Returns the id of the journal in the same block as a plugin. */
  static String journalOf(String pluginId) {
    int dot = pluginId.lastIndexOf('.');
    if (dot < 0) {
      throw new ConfigException.BadValue(
          pluginId, "a Varve plugin must be inside a copy of the whole block " + DEFAULT_PATH);
    }
    return pluginId.substring(0, dot) + ".journal";
  }

  /** Refuses a misspelt setting, which would otherwise select the default log, or turn TLS off. */
  static void requireKnown(Config given, String path, Predicate<String> isKnown) {
    for (var entry : given.entrySet()) {
      if (!isKnown.test(entry.getKey())) {
        throw new ConfigException.BadValue(
            entry.getValue().origin(), path + "." + entry.getKey(), "unknown setting");
      }
    }
  }

  /** The snapshot store has only Pekko's own settings. */
  static void checkSnapshotStore(Config root, String path, Config block) {
    requireKnown(
        block, path, root.getConfig("pekko.persistence.snapshot-store-plugin-fallback")::hasPath);
  }

  private static String firstPart(String key) {
    return key.split("\\.", -1)[0];
  }

  /**
   * Creates a client of a journal's log.
   *
   * @param block the journal's settings, which an entity may have given outside {@code root}
   */
  static VarveClient newClient(Config root, String path, Config block) {
    requireProtobuf4();
    String parent = path.substring(0, path.lastIndexOf('.'));
    if (root.hasPath(parent)) {
      requireKnown(
          root.getConfig(parent), parent, key -> key.matches("(journal|snapshot|query|copy)\\..*"));
    }
    Config pekkos = root.getConfig("pekko.persistence.journal-plugin-fallback");
    ClusterOptions first =
        cluster(block, path, key -> JOURNAL_KEYS.contains(firstPart(key)) || pekkos.hasPath(key));
    String log = block.getString("log");
    // With "-snapshots", the name must fit the limit of 128 characters.
    if (!log.matches("(?!_)[A-Za-z0-9._-]{1,118}")) {
      throw new ConfigException.BadValue(
          block.origin(),
          path + ".log",
          "must be 1 to 118 characters of A-Za-z0-9._-, not starting with _");
    }
    VarveClient.Builder builder =
        VarveClient.builder()
            .targets(first.targets())
            .log(log)
            .learnAddresses(block.getBoolean("learn-addresses"))
            .deadline(timeout(path, block));
    first.tls().ifPresent(builder::tls);
    first.token().ifPresent(builder::token);
    for (Config other : block.getConfigList("other-clusters")) {
      builder.otherCluster(cluster(other, path + ".other-clusters", key -> false));
    }
    return builder.build();
  }

  /**
   * An application's own, older version would otherwise fail with a linkage error, which ends the
   * JVM.
   */
  private static void requireProtobuf4() {
    try {
      Class.forName("com.google.protobuf.RuntimeVersion");
    } catch (ClassNotFoundException e) {
      throw new IllegalStateException(
          "Varve's client needs protobuf-java 4, but the class path has an older one. Raise its version in your build",
          e);
    }
  }

  private static Duration timeout(String path, Config given) {
    Config block = given.withFallback(JOURNAL_DEFAULTS);
    Duration pekkos = block.getDuration(CALL_TIMEOUT);
    // A write must have ended before Pekko gives up on it and restarts the entity.
    Duration timeout =
        pekkos.isZero() ? block.getDuration("timeout") : pekkos.multipliedBy(4).dividedBy(5);
    if (timeout.toMillis() <= 0) {
      throw new ConfigException.BadValue(
          block.origin(),
          path + "." + (pekkos.isZero() ? "timeout" : CALL_TIMEOUT),
          "must be positive");
    }
    return timeout;
  }

  /** Returns the name of the log with a journal's snapshots. */
  static String snapshotLog(String path, Config block) {
    String log = block.getString("log");
    Optional<String> name = text(block.withFallback(JOURNAL_DEFAULTS), "snapshot-log");
    if (name.isPresent()
        && (name.get().equals(log) || !name.get().matches("(?!_)[A-Za-z0-9._-]{1,128}"))) {
      throw new ConfigException.BadValue(
          block.origin(), path + ".snapshot-log", "must be the name of a log other than " + log);
    }
    return name.orElse(log + "-snapshots");
  }

  private static ClusterOptions cluster(Config given, String path, Predicate<String> isOtherKey) {
    requireKnown(given, path, key -> CLUSTER_DEFAULTS.hasPath(key) || isOtherKey.test(key));
    Config cluster = given.withFallback(CLUSTER_DEFAULTS);
    if (text(cluster, "target").isEmpty()) {
      throw new ConfigException.BadValue(
          given.origin(), path + ".target", "set it to the nodes, as comma-separated HOST:PORT");
    }
    List<String> targets =
        Stream.of(cluster.getString("target").split(",", -1)).map(String::strip).toList();
    TlsOptions tls =
        new TlsOptions(
            text(cluster, "tls.ca-file").map(Path::of),
            text(cluster, "tls.certificate-file").map(Path::of),
            text(cluster, "tls.key-file").map(Path::of));
    boolean usesTls = cluster.getBoolean("tls.enabled") || !tls.equals(TlsOptions.systemTrust());
    return new ClusterOptions(
        targets, usesTls ? Optional.of(tls) : Optional.empty(), text(cluster, "token"));
  }

  private static Optional<String> text(Config config, String key) {
    return Optional.of(config.getString(key)).filter(value -> !value.isEmpty());
  }
}
