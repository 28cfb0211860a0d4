package io.varve.connect;

import io.varve.client.Event;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.source.SourceTask;

/** Copies a share of a connector's logs. The worker calls it on one thread. */
public final class VarveSourceTask extends SourceTask {
  static final String NUMBER = "task.number";
  static final String COUNT = "task.count";

  /** The worker can pause or stop a task only between polls. */
  private static final Duration POLL_TIMEOUT = Duration.ofMillis(200);

  /** The worker creates topics one by one, within a transaction that must not time out. */
  private static final int MAX_NEW_TOPICS_PER_POLL = 20;

  private final Set<String> topics = new HashSet<>();

  /** By log, the offsets that no record has carried yet. */
  private final Map<String, LogOffset> unsent = new HashMap<>();

  private Deque<ReadAhead.Entry> entries = new ArrayDeque<>();
  private ReadAhead readAhead;
  private Records records;
  private LogReaders readers;
  private long heartbeatIntervalNanos;
  private long lastHeartbeatNanos;

  /** Called by the worker. */
  public VarveSourceTask() {}

  @Override
  public String version() {
    return VarveSourceConnector.VERSION;
  }

  @Override
  public void start(Map<String, String> properties) {
    SourceConfig config = new SourceConfig(properties);
    int number = Integer.parseInt(properties.get(NUMBER));
    int count = Integer.parseInt(properties.get(COUNT));
    heartbeatIntervalNanos =
        Duration.ofMillis(config.getInt(Settings.HEARTBEAT_INTERVAL)).toNanos();
    lastHeartbeatNanos = System.nanoTime();
    records = new Records(config);
    readAhead = new ReadAhead(config.getInt(Settings.BATCH_BYTES));
    readers = new LogReaders(config, context.offsetStorageReader(), readAhead);
    readers.start(log -> Math.floorMod(log.hashCode(), count) == number);
  }

  @Override
  public List<SourceRecord> poll() throws InterruptedException {
    if (entries.isEmpty()) {
      entries = readAhead.takeAll(POLL_TIMEOUT);
    }
    List<SourceRecord> batch = new ArrayList<>();
    int maxTopics = topics.size() + MAX_NEW_TOPICS_PER_POLL;
    for (; !entries.isEmpty() && topics.size() < maxTopics; entries.remove()) {
      try {
        add(entries.element().offset(), entries.element().event(), batch);
      } catch (ConnectException e) {
        if (batch.isEmpty()) {
          throw e;
        }
        // The earlier events commit first, and the next poll fails.
        break;
      }
    }
    if (System.nanoTime() - lastHeartbeatNanos >= heartbeatIntervalNanos) {
      lastHeartbeatNanos = System.nanoTime();
      unsent.values().forEach(offset -> batch.add(records.heartbeat(offset)));
      unsent.clear();
    }
    return batch.isEmpty() ? null : batch;
  }

  private void add(LogOffset offset, Event event, List<SourceRecord> batch) {
    if (event == null || !records.includes(event)) {
      unsent.put(offset.log(), offset);
      return;
    }
    SourceRecord record = records.of(event, offset);
    batch.add(record);
    topics.add(record.topic());
    unsent.remove(offset.log());
  }

  @Override
  public void stop() {
    if (readers != null) {
      readers.close();
    }
  }
}
