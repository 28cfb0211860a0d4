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
import java.util.function.LongSupplier;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.source.SourceTask;

/** Copies a share of a connector's logs. The worker polls it on one thread. */
public final class VarveSourceTask extends SourceTask {
  static final String NUMBER = "task.number";
  static final String COUNT = "task.count";

  /** The worker can pause or stop a task only between polls. */
  private static final Duration POLL_TIMEOUT = Duration.ofMillis(200);

  /** The worker creates topics one by one, within a transaction that must not time out. */
  private static final int MAX_NEW_TOPICS_PER_POLL = 20;

  /** After a longer pause, events are read again, because they may have been erased since. */
  private static final Duration MAX_PAUSE = Duration.ofSeconds(5);

  private final LongSupplier nanoTime;
  private final Map<String, LogOffset> polled = new HashMap<>();
  private final Set<String> topics = new HashSet<>();

  /** By log, the offsets that no record has carried yet. */
  private final Map<String, LogOffset> unsent = new HashMap<>();

  private Deque<ReadAhead.Entry> entries = new ArrayDeque<>();
  private SourceConfig config;
  private ReadAhead readAhead;
  private Records records;
  private LogReaders readers;
  private SendWatchdog watchdog;
  private long heartbeatIntervalNanos;
  private long lastHeartbeatNanos;
  private long lastPollNanos;

  /** Called by the worker. */
  public VarveSourceTask() {
    this(System::nanoTime);
  }

  VarveSourceTask(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  @Override
  public String version() {
    return VarveSourceConnector.VERSION;
  }

  @Override
  public void start(Map<String, String> properties) {
    config = new SourceConfig(properties);
    heartbeatIntervalNanos =
        Duration.ofMillis(config.getInt(Settings.HEARTBEAT_INTERVAL)).toNanos();
    lastHeartbeatNanos = nanoTime.getAsLong();
    records = new Records(config);
    watchdog = new SendWatchdog(config.connectSetting(Settings.NAME), nanoTime);
    startReading();
  }

  private void startReading() {
    int number = Integer.parseInt(config.connectSetting(NUMBER));
    int count = Integer.parseInt(config.connectSetting(COUNT));
    entries.clear();
    readAhead = new ReadAhead(config.getInt(Settings.BATCH_BYTES));
    readers = new LogReaders(config, context.offsetStorageReader(), Map.copyOf(polled), readAhead);
    readers.start(log -> Math.floorMod(log.hashCode(), count) == number);
    lastPollNanos = nanoTime.getAsLong();
  }

  @Override
  public List<SourceRecord> poll() throws InterruptedException {
    if (nanoTime.getAsLong() - lastPollNanos > MAX_PAUSE.toNanos()) {
      readers.close();
      startReading();
    }
    if (entries.isEmpty()) {
      entries = readAhead.takeAll(POLL_TIMEOUT);
    }
    List<SourceRecord> batch = new ArrayList<>();
    int maxTopics = topics.size() + MAX_NEW_TOPICS_PER_POLL;
    for (; !entries.isEmpty() && topics.size() < maxTopics; entries.remove()) {
      try {
        LogOffset offset = entries.element().offset();
        add(offset, entries.element().event(), batch);
        polled.put(offset.log(), offset);
      } catch (ConnectException e) {
        if (batch.isEmpty()) {
          throw e;
        }
        // The earlier events commit first, and the next poll fails.
        break;
      }
    }
    if (nanoTime.getAsLong() - lastHeartbeatNanos >= heartbeatIntervalNanos
        && config.sendsHeartbeats()) {
      lastHeartbeatNanos = nanoTime.getAsLong();
      unsent.values().forEach(offset -> batch.add(records.heartbeat(offset)));
      unsent.clear();
    }
    lastPollNanos = nanoTime.getAsLong();
    watchdog.polled(batch);
    return batch.isEmpty() ? null : batch;
  }

  @Override
  public void commitRecord(SourceRecord record, RecordMetadata metadata) {
    watchdog.acknowledged(record);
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
    if (watchdog != null) {
      watchdog.close();
    }
    if (readers != null) {
      readers.close();
    }
  }
}
