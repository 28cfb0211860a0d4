package io.varve.connect;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.apache.kafka.common.config.Config;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.connector.Task;
import org.apache.kafka.connect.source.ExactlyOnceSupport;
import org.apache.kafka.connect.source.SourceConnector;

/**
 * Copies one log, or all logs with a prefix, into Kafka. A log's name determines its task, so new
 * logs cause no rebalance.
 */
public final class VarveSourceConnector extends SourceConnector {
  static final String VERSION =
      Objects.requireNonNullElse(
          VarveSourceConnector.class.getPackage().getImplementationVersion(), "unknown");

  private Map<String, String> properties = Map.of();

  /** Called by the worker. */
  public VarveSourceConnector() {}

  @Override
  public String version() {
    return VERSION;
  }

  @Override
  public ConfigDef config() {
    return Settings.define(Map.of());
  }

  @Override
  public Config validate(Map<String, String> properties) {
    return Validation.of(properties);
  }

  @Override
  public ExactlyOnceSupport exactlyOnceSupport(Map<String, String> properties) {
    return ExactlyOnceSupport.SUPPORTED;
  }

  @Override
  public void start(Map<String, String> properties) {
    this.properties = properties;
  }

  @Override
  public Class<? extends Task> taskClass() {
    return VarveSourceTask.class;
  }

  @Override
  public List<Map<String, String>> taskConfigs(int maxTasks) {
    int count = new SourceConfig(properties).log().isPresent() ? 1 : maxTasks;
    return IntStream.range(0, count).mapToObj(number -> taskConfig(number, count)).toList();
  }

  private Map<String, String> taskConfig(int number, int count) {
    Map<String, String> config = new HashMap<>(properties);
    config.put(VarveSourceTask.NUMBER, Integer.toString(number));
    config.put(VarveSourceTask.COUNT, Integer.toString(count));
    return config;
  }

  @Override
  public boolean alterOffsets(
      Map<String, String> properties, Map<Map<String, ?>, Map<String, ?>> offsets) {
    offsets.forEach((partition, offset) -> {
      // Any offset may be deleted, even a malformed one.
      if (offset != null) {
        LogOffset.parse(partition, offset);
      }
    });
    return true;
  }

  @Override
  public void stop() {}
}
