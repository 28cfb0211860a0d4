package io.varve.connect;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns while the worker cannot send a task's records. The worker then blocks the task's thread,
 * and still reports the task as running. Thread-safe.
 */
final class SendWatchdog implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SendWatchdog.class);
  private static final Duration INTERVAL = Duration.ofSeconds(30);

  private record Batch(List<SourceRecord> records, long sinceNanos) {}

  private final AtomicReference<@Nullable Batch> unsent = new AtomicReference<>();
  private final String connector;
  private final LongSupplier nanoTime;
  private final ScheduledExecutorService timer;

  SendWatchdog(String connector, LongSupplier nanoTime) {
    this.connector = connector;
    this.nanoTime = nanoTime;
    timer =
        Executors.newSingleThreadScheduledExecutor(work -> {
          Thread thread = new Thread(work, "varve-connect-watchdog-" + connector);
          thread.setDaemon(true);
          return thread;
        });
    var _ = timer.scheduleWithFixedDelay(this::check, 1, 1, TimeUnit.SECONDS);
  }

  /** The worker polls again only after it has passed the previous batch to its producer. */
  void polled(List<SourceRecord> batch) {
    unsent.set(batch.isEmpty() ? null : new Batch(batch, nanoTime.getAsLong()));
  }

  /** A paused task is not polled, but its last batch is acknowledged. */
  @SuppressWarnings("ReferenceEquality") // Equal records of an earlier batch do not count.
  void acknowledged(SourceRecord record) {
    Batch batch = unsent.get();
    if (batch != null && batch.records().get(batch.records().size() - 1) == record) {
      unsent.compareAndSet(batch, null);
    }
  }

  private void check() {
    Batch batch = unsent.get();
    long now = nanoTime.getAsLong();
    if (batch != null
        && now - batch.sinceNanos() >= INTERVAL.toNanos()
        && unsent.compareAndSet(batch, new Batch(batch.records(), now))) {
      LOG.warn(
          "The connector {} is stalled: Kafka has not accepted records for the topics {} in the last {} s. Create those that do not exist, or check the brokers",
          connector,
          batch.records().stream().map(SourceRecord::topic).distinct().toList(),
          INTERVAL.toSeconds());
    }
  }

  @Override
  public void close() {
    timer.shutdownNow();
  }
}
