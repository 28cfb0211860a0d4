package io.varve.connect;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.Eventually;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.metrics.PluginMetrics;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.header.Header;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.source.SourceTaskContext;
import org.apache.kafka.connect.storage.OffsetStorageReader;

/** Runs the connector's tasks without Kafka. Each poll commits its records with their offsets. */
final class RunningConnector implements AutoCloseable {
  static final String BYTES = "org.apache.kafka.connect.converters.ByteArrayConverter";

  final Map<String, String> properties;
  final List<SourceRecord> records = new ArrayList<>();
  final List<SourceRecord> heartbeats = new ArrayList<>();
  final Map<Map<String, ?>, Map<String, Object>> offsets = new ConcurrentHashMap<>();
  private final List<VarveSourceTask> tasks = new ArrayList<>();
  private volatile long pausedNanos;

  /** Takes settings as {@code NAME=VALUE}. */
  RunningConnector(String targets, String... settings) {
    properties = properties(targets, settings);
  }

  static Map<String, String> properties(String targets, String... settings) {
    Map<String, String> properties = new HashMap<>();
    properties.put("name", "test: events");
    properties.put("key.converter", "org.apache.kafka.connect.storage.StringConverter");
    properties.put("value.converter", BYTES);
    properties.put("varve.targets", targets);
    for (String setting : settings) {
      properties.put(setting.split("=", 2)[0], setting.split("=", 2)[1]);
    }
    return properties;
  }

  /** Stops any running tasks, and starts new ones from the committed offsets. */
  RunningConnector start(int maxTasks) {
    close();
    VarveSourceConnector connector = new VarveSourceConnector();
    connector.start(properties);
    for (Map<String, String> config : connector.taskConfigs(maxTasks)) {
      VarveSourceTask task = new VarveSourceTask(() -> System.nanoTime() + pausedNanos);
      tasks.add(task);
      task.initialize(new Context());
      task.start(config);
    }
    return this;
  }

  /** Lets time pass without a poll. */
  void pause(Duration duration) {
    long before = pausedNanos;
    pausedNanos = before + duration.toNanos();
  }

  void pollUntil(String what, BooleanSupplier condition) {
    long deadline = System.nanoTime() + Eventually.TIMEOUT.toNanos();
    while (!condition.getAsBoolean()) {
      assertThat(deadline - System.nanoTime())
          .as("waiting for %s, with %d records", what, records.size())
          .isPositive();
      pollOnce();
    }
  }

  void pollOnce() {
    tasks.forEach(this::poll);
  }

  List<SourceRecord> await(int count) {
    pollUntil(count + " records", () -> records.size() >= count);
    return records;
  }

  String awaitFailure() {
    try {
      pollUntil("a failure", () -> false);
      throw new AssertionError();
    } catch (ConnectException e) {
      return e.getMessage();
    }
  }

  /** Returns a log's committed position; 0 if it has none. */
  long position(String log) {
    return LogOffset.parse(Map.of("log", log), offsets.get(Map.of("log", log))).position();
  }

  void alterOffset(String log, Map<String, Object> offset) {
    close();
    Map<Map<String, ?>, Map<String, ?>> change = new HashMap<>();
    change.put(Map.of("log", log), offset);
    assertThat(new VarveSourceConnector().alterOffsets(properties, change)).isTrue();
    offsets.compute(Map.of("log", log), (partition, old) -> offset);
  }

  /** Returns one header of each record. */
  List<String> headers(String name) {
    return records.stream().map(record -> header(record, name)).toList();
  }

  static String header(SourceRecord record, String name) {
    Header header = record.headers().lastWithName(name);
    return header == null ? null : (String) header.value();
  }

  private void poll(VarveSourceTask task) {
    try {
      List<SourceRecord> batch = task.poll();
      for (SourceRecord record : batch == null ? List.<SourceRecord>of() : batch) {
        (record.topic().equals("varve-heartbeats") ? heartbeats : records).add(record);
        offsets.put(record.sourcePartition(), Map.copyOf(record.sourceOffset()));
      }
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  @Override
  public void close() {
    tasks.forEach(VarveSourceTask::stop);
    tasks.clear();
  }

  private final class Context implements SourceTaskContext, OffsetStorageReader {
    @Override
    public Map<String, String> configs() {
      return properties;
    }

    @Override
    public OffsetStorageReader offsetStorageReader() {
      return this;
    }

    @Override
    public PluginMetrics pluginMetrics() {
      throw new UnsupportedOperationException();
    }

    @Override
    public <T> Map<String, Object> offset(Map<String, T> partition) {
      return offsets.get(partition);
    }

    @Override
    public <T> Map<Map<String, T>, Map<String, Object>> offsets(Collection<Map<String, T>> keys) {
      Map<Map<String, T>, Map<String, Object>> found = new HashMap<>();
      keys.forEach(partition -> found.put(partition, offset(partition)));
      return found;
    }
  }
}
