package io.varve.connect;

import static org.apache.kafka.common.config.ConfigDef.Importance.HIGH;
import static org.apache.kafka.common.config.ConfigDef.Importance.LOW;
import static org.apache.kafka.common.config.ConfigDef.Importance.MEDIUM;
import static org.apache.kafka.common.config.ConfigDef.Range.atLeast;
import static org.apache.kafka.common.config.ConfigDef.Type.BOOLEAN;
import static org.apache.kafka.common.config.ConfigDef.Type.INT;
import static org.apache.kafka.common.config.ConfigDef.Type.LIST;
import static org.apache.kafka.common.config.ConfigDef.Type.PASSWORD;
import static org.apache.kafka.common.config.ConfigDef.Type.STRING;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.ValidString;
import org.apache.kafka.common.config.ConfigDef.Validator;
import org.apache.kafka.common.config.ConfigException;

/** The names, defaults and documentation of the connector's settings. */
final class Settings {
  static final String PREFIX = "varve.";

  // Each cluster has these, after its prefix.
  static final String TARGETS = "targets";
  static final String TOKEN = "token";
  static final String TLS = "tls.enabled";
  static final String TLS_CA = "tls.ca.file";
  static final String TLS_CERTIFICATE = "tls.certificate.file";
  static final String TLS_KEY = "tls.key.file";

  static final String OTHER_CLUSTERS = "varve.other.clusters";
  static final String LEARN_ADDRESSES = "varve.learn.addresses";
  static final String LOG = "varve.log";
  static final String LOG_PREFIX = "varve.log.prefix";
  static final String TYPES = "varve.filter.types";
  static final String EXCEPT_TYPES = "varve.filter.except.types";
  static final String SOURCE_PREFIXES = "varve.filter.source.prefixes";
  static final String SOURCE_TYPE = "varve.filter.source.type";
  static final String STREAM_TYPE = "varve.filter.stream.type";
  static final String TAGS = "varve.filter.tags";
  static final String SYSTEM_EVENTS = "varve.include.system.events";
  static final String MODE = "varve.mode";
  static final String TOPIC = "varve.topic";
  static final String HEADERS = "varve.headers";
  static final String ON_GAP = "varve.on.gap";
  static final String HEARTBEAT_TOPIC = "varve.heartbeat.topic";
  static final String HEARTBEAT_INTERVAL = "varve.heartbeat.interval.ms";
  static final String MAX_RECORD_BYTES = "varve.max.record.bytes";
  static final String BATCH_BYTES = "varve.batch.bytes";

  // Connect defines these.
  static final String NAME = "name";
  static final String KEY_CONVERTER = "key.converter";
  static final String VALUE_CONVERTER = "value.converter";
  static final String ERRORS_TOLERANCE = "errors.tolerance";
  static final String TOPIC_CREATION = "topic.creation.default.partitions";

  static final String LOG_PLACEHOLDER = "{log}";

  private Settings() {}

  /** Returns the prefixes of the clusters' settings, starting with the first cluster's. */
  static List<String> clusterPrefixes(Map<String, String> properties) {
    String others = Objects.requireNonNullElse(properties.get(OTHER_CLUSTERS), "");
    return Stream.concat(
            Stream.of(PREFIX),
            Stream.of(others.split(","))
                .map(String::strip)
                .filter(alias -> !alias.isEmpty())
                .distinct()
                .map(alias -> "varve.cluster." + alias + "."))
        .toList();
  }

  /** Defines all settings, including those of the other clusters that the properties name. */
  static ConfigDef define(Map<String, String> properties) {
    ConfigDef settings = new ConfigDef();
    clusterPrefixes(properties).forEach(prefix -> defineCluster(settings, prefix));
    settings
        .define(
            OTHER_CLUSTERS,
            LIST,
            "",
            LOW,
            "Aliases of further clusters. Each has its own targets, token and TLS settings, under `varve.cluster.ALIAS.`.")
        .define(
            LEARN_ADDRESSES,
            BOOLEAN,
            true,
            LOW,
            "Whether to also use the addresses that nodes advertise. Turn it off behind a tunnel or proxy.");
    defineSelection(settings);
    defineRecords(settings);
    return settings;
  }

  private static void defineCluster(ConfigDef settings, String prefix) {
    settings
        .define(
            prefix + TARGETS, LIST, ConfigDef.NO_DEFAULT_VALUE, HIGH, "The nodes, as `HOST:PORT`.")
        .define(prefix + TOKEN, PASSWORD, null, MEDIUM, "An access token with the right `read`.")
        .define(
            prefix + TLS,
            BOOLEAN,
            false,
            MEDIUM,
            "Whether to use TLS. Each of the following files turns it on too.")
        .define(
            prefix + TLS_CA,
            STRING,
            null,
            MEDIUM,
            "The trusted CA certificates, as PEM. Without them, the JVM's trust store is used.")
        .define(
            prefix + TLS_CERTIFICATE,
            STRING,
            null,
            MEDIUM,
            "The client certificate for mutual TLS, as PEM.")
        .define(
            prefix + TLS_KEY,
            STRING,
            null,
            MEDIUM,
            "The unencrypted private key of that certificate, as PEM.");
  }

  private static void defineSelection(ConfigDef settings) {
    Validator notEmpty = new ConfigDef.NonEmptyString();
    settings
        .define(
            LOG,
            STRING,
            null,
            matching("[\\w.-]{1,128}", "must be the name of one log"),
            HIGH,
            "The log to copy. Set either this or `varve.log.prefix`.")
        .define(
            LOG_PREFIX,
            STRING,
            null,
            matching(
                "[\\w.-]{1,127}|\\*",
                "must be the start of log names, without wildcards, or only *"),
            HIGH,
            "Copies all current and future logs whose names start with this. `*` selects all logs.")
        .define(TYPES, LIST, "", MEDIUM, "Copies only events of these types.")
        .define(EXCEPT_TYPES, LIST, "", MEDIUM, "Omits events of these types.")
        .define(
            SOURCE_PREFIXES,
            LIST,
            "",
            MEDIUM,
            "Copies only events whose source starts with one of these.")
        .define(
            SOURCE_TYPE,
            STRING,
            null,
            notEmpty,
            MEDIUM,
            "Copies only events with this source type.")
        .define(
            STREAM_TYPE,
            STRING,
            null,
            notEmpty,
            MEDIUM,
            "Copies only events with this stream type.")
        .define(TAGS, LIST, "", MEDIUM, "Copies only events that have all of these tags.")
        .define(
            SYSTEM_EVENTS,
            BOOLEAN,
            false,
            LOW,
            "Whether to copy system sources, projection leases and the stubs of erased events.")
        .define(
            ON_GAP,
            STRING,
            "fail",
            ValidString.in("fail", "forward"),
            MEDIUM,
            "What to do if events expire before they are copied: `fail` the task, or `forward` a gap marker.");
  }

  private static void defineRecords(ConfigDef settings) {
    settings
        .define(
            MODE,
            STRING,
            "events",
            ValidString.in("events", "keyed"),
            HIGH,
            "`events` copies the history. `keyed` copies keyed events and tombstones, for a compacted topic.")
        .define(
            TOPIC,
            STRING,
            "varve.{log}",
            matching(
                "(?!\\.\\.?$)([\\w.-]|\\{log}){1,110}",
                "must be up to 110 letters, digits, '.', '_', '-' or {log}"),
            HIGH,
            "The topic. `{log}` stands for the log's name.")
        .define(
            HEADERS,
            LIST,
            "*",
            ConfigDef.ValidList.in(
                Stream.concat(Stream.of("*"), RecordHeaders.NAMES.stream()).toArray(String[]::new)),
            MEDIUM,
            "The headers that events get; `*` selects all. Erasure notices and gap markers always get all.")
        .define(
            HEARTBEAT_TOPIC,
            STRING,
            "varve-heartbeats",
            matching("(?!\\.\\.?$)[\\w.-]{1,249}", "must be a topic's name"),
            LOW,
            "The topic for records that only advance an offset. They are sent if you set this, or let Connect create topics.")
        .define(
            HEARTBEAT_INTERVAL,
            INT,
            10_000,
            atLeast(1),
            LOW,
            "How often to advance the offsets of logs whose new events were all omitted.")
        .define(
            MAX_RECORD_BYTES,
            INT,
            1 << 20,
            atLeast(1),
            MEDIUM,
            "The largest record that the producer and the topic accept. A larger one fails the task.")
        .define(
            BATCH_BYTES,
            INT,
            4 << 20,
            atLeast(1),
            LOW,
            "How many bytes of events a task reads ahead, and returns from one poll.");
  }

  private static Validator matching(String regex, String requirement) {
    Pattern pattern = Pattern.compile(regex);
    return ConfigDef.LambdaValidator.with(
        (name, value) -> {
          if (value != null && !pattern.matcher(value.toString()).matches()) {
            throw new ConfigException(name, value, requirement);
          }
        },
        () -> regex);
  }
}
