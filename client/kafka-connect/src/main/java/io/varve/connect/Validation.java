package io.varve.connect;

import io.varve.client.InvalidArgumentException;
import io.varve.client.LogDescription;
import io.varve.client.PermissionDeniedException;
import io.varve.client.SubscribeOptions;
import io.varve.client.SubscriptionStream;
import io.varve.client.UnauthenticatedException;
import io.varve.client.VarveClient;
import io.varve.client.VarveException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.common.config.Config;
import org.apache.kafka.common.config.ConfigValue;
import org.apache.kafka.common.config.types.Password;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Checks a configuration, also against its clusters, and assigns each problem to a setting. */
final class Validation {
  private static final Logger LOG = LoggerFactory.getLogger(Validation.class);
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final String DEFAULT_LOG = "default";
  private static final Pattern HIDES_FIELDS = Pattern.compile("(ReplaceField|MaskField)\\$Value");

  /** The settings of a filter, by the names of their fields in a node's errors. */
  private static final List<Map.Entry<String, String>> FILTER_FIELDS =
      List.of(
          Map.entry("except_types", Settings.EXCEPT_TYPES),
          Map.entry("source_prefixes", Settings.SOURCE_PREFIXES),
          Map.entry("source_type", Settings.SOURCE_TYPE),
          Map.entry("stream_type", Settings.STREAM_TYPE),
          Map.entry("tags", Settings.TAGS));

  private final Map<String, String> properties;
  private final Map<String, ConfigValue> values;
  private int clustersWithLog;

  private Validation(Map<String, String> properties) {
    this.properties = properties;
    values = new LinkedHashMap<>(Settings.define(properties).validateAll(properties));
  }

  static Config of(Map<String, String> properties) {
    Validation validation = new Validation(properties);
    validation.checkSettings();
    if (validation.isValid()) {
      SourceConfig config = new SourceConfig(properties);
      validation.checkClusters(config);
      validation.warnOfRisks(config);
    }
    return new Config(List.copyOf(validation.values.values()));
  }

  private void checkSettings() {
    // A misspelled filter would otherwise copy everything.
    properties.keySet().stream()
        .filter(name -> name.startsWith(Settings.PREFIX) && !values.containsKey(name))
        .forEach(name -> reject(name, "there is no such setting"));
    if (isSet(Settings.LOG) == isSet(Settings.LOG_PREFIX)) {
      reject(Settings.LOG, "set either this or " + Settings.LOG_PREFIX);
    }
    if (!isSet(Settings.VALUE_CONVERTER)) {
      reject(
          Settings.VALUE_CONVERTER,
          "set it on this connector, which cannot see the worker's default. To copy payloads"
              + " unchanged, use org.apache.kafka.connect.converters.ByteArrayConverter");
    }
    for (String list :
        List.of(Settings.TYPES, Settings.EXCEPT_TYPES, Settings.SOURCE_PREFIXES, Settings.TAGS)) {
      if (values.get(list).value() instanceof List<?> items
          && items.stream().anyMatch(""::equals)) {
        reject(list, "must not have an empty item");
      }
    }
    if (!isSet(Settings.KEY_CONVERTER)
        || properties.get(Settings.KEY_CONVERTER).matches("(?i).*\\bByteArray(Converter)?\\s*")) {
      reject(
          Settings.KEY_CONVERTER,
          "set it on this connector, to a converter of strings. To write keys unchanged, use org.apache.kafka.connect.storage.StringConverter");
    }
    if (values.get(Settings.TOPIC).value() instanceof String topic
        && topic.equals(values.get(Settings.HEARTBEAT_TOPIC).value())) {
      reject(Settings.HEARTBEAT_TOPIC, "must differ from " + Settings.TOPIC);
    }
    if (values.get(Settings.LOG_PREFIX).value() instanceof String prefix
        && (prefix.equals("*") || DEFAULT_LOG.startsWith(prefix))
        && Settings.clusterPrefixes(properties).size() > 1) {
      reject(
          Settings.LOG_PREFIX,
          "selects the log 'default', of which each cluster has its own. Use a longer prefix, and a connector per cluster for that log");
    }
    if (isSet(Settings.ERRORS_TOLERANCE)
        && !properties.get(Settings.ERRORS_TOLERANCE).strip().equalsIgnoreCase("none")) {
      reject(Settings.ERRORS_TOLERANCE, "must be none, or the worker would skip failed events");
    }
    for (String prefix : Settings.clusterPrefixes(properties)) {
      for (String file : List.of(Settings.TLS_CA, Settings.TLS_CERTIFICATE, Settings.TLS_KEY)) {
        if (values.get(prefix + file).value() instanceof String path && !isReadableFile(path)) {
          reject(prefix + file, "this worker cannot read the file '" + path + "'");
        }
      }
      if (values.get(prefix + Settings.TOKEN).value() instanceof Password token
          && !token.value().matches("\\p{Graph}+")) {
        reject(prefix + Settings.TOKEN, "must be printable ASCII without spaces");
      }
      if (isSet(prefix + Settings.TLS_CERTIFICATE) != isSet(prefix + Settings.TLS_KEY)) {
        reject(
            prefix + Settings.TLS_KEY, "set it together with " + prefix + Settings.TLS_CERTIFICATE);
      }
    }
  }

  private void warnOfRisks(SourceConfig config) {
    if (!isSet(Settings.HEADERS)
        && properties.values().stream()
            .anyMatch(value -> value != null && HIDES_FIELDS.matcher(value).find())) {
      LOG.warn(
          "A transform hides fields of the value, but headers such as varve_tags and varve_metadata may have the same data. Select the headers with {}",
          Settings.HEADERS);
    }
    if (!config.sendsHeartbeats()) {
      LOG.warn(
          "Offsets do not advance past omitted events, so their expiry can stop a restarted task. Create a topic for heartbeats, and set {}",
          Settings.HEARTBEAT_TOPIC);
    }
  }

  private static boolean isReadableFile(String path) {
    return Files.isRegularFile(Path.of(path)) && Files.isReadable(Path.of(path));
  }

  private void checkClusters(SourceConfig config) {
    for (String prefix : Settings.clusterPrefixes(properties)) {
      try (VarveClient client = config.clientOf(prefix).deadline(TIMEOUT).build()) {
        checkCluster(config, client);
      } catch (UnauthenticatedException | PermissionDeniedException e) {
        boolean lacksCertificate = e.getMessage().contains("no certificate");
        reject(
            prefix + (lacksCertificate ? Settings.TLS_CERTIFICATE : Settings.TOKEN),
            e.getMessage());
      } catch (UncheckedIOException e) {
        reject(
            Stream.of(Settings.TLS_KEY, Settings.TLS_CERTIFICATE)
                .map(file -> prefix + file)
                .filter(name -> config.text(name).filter(e.getMessage()::contains).isPresent())
                .findFirst()
                .orElse(prefix + Settings.TLS_CA),
            e.getMessage());
      } catch (InvalidArgumentException e) {
        reject(
            FILTER_FIELDS.stream()
                .filter(field -> e.field().contains(field.getKey()))
                .map(Map.Entry::getValue)
                .findFirst()
                .orElse(Settings.TYPES),
            e.getMessage());
      } catch (VarveException | IllegalArgumentException e) {
        reject(prefix + Settings.TARGETS, "cannot connect: " + e.getMessage());
      }
    }
    if (!isValid()) {
      return;
    }
    if (clustersWithLog == 0 && config.log().isPresent()) {
      reject(Settings.LOG, "no configured cluster has this log, or the token has no access to it");
    } else if (clustersWithLog == 0) {
      // Nodes do not tell a token about the logs that it is not for.
      LOG.warn(
          "No log matches {}={} yet, or the token is not for those logs",
          Settings.LOG_PREFIX,
          properties.get(Settings.LOG_PREFIX));
    } else if (clustersWithLog > 1
        && config.log().filter(log -> !log.equals(DEFAULT_LOG)).isPresent()) {
      reject(Settings.LOG, "several configured clusters have a log of this name");
    }
  }

  private void checkCluster(SourceConfig config, VarveClient client) {
    List<LogDescription> logs =
        config.log().isPresent()
            ? client.logs().describe(config.log().get()).stream().toList()
            : client.logs().list(config.logPrefix().orElseThrow());
    Optional<String> open =
        logs.stream().filter(log -> log.movedTo().isEmpty()).map(LogDescription::name).findFirst();
    if (open.isPresent()) {
      clustersWithLog++;
      // The node checks the filter and the token's rights.
      SubscribeOptions options =
          SubscribeOptions.builder().filter(config.filter()).afterHead().build();
      try (SubscriptionStream probe = client.log(open.get()).follow(options)) {
        var _ = probe.poll(TIMEOUT);
      }
    }
  }

  private boolean isSet(String name) {
    return properties.get(name) != null;
  }

  private boolean isValid() {
    return values.values().stream().allMatch(value -> value.errorMessages().isEmpty());
  }

  /** A worker lists the messages without their settings, so each names its own. */
  private void reject(String name, String problem) {
    values
        .computeIfAbsent(name, _ -> new ConfigValue(name, null, List.of(), new ArrayList<>()))
        .addErrorMessage(name + ": " + problem);
  }
}
