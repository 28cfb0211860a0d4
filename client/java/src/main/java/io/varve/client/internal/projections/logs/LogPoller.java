package io.varve.client.internal.projections.logs;

import io.varve.client.internal.projections.partitions.OwnedPartition;
import io.varve.client.internal.projections.time.Clock;
import io.varve.client.projections.CheckpointStoreException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the checkpoints of logs that have no turn here. That shows the progress of other runners,
 * requests for parked sources, and transactions that the database has lost. Not thread-safe.
 */
final class LogPoller {
  private static final Logger LOG = LoggerFactory.getLogger(LogPoller.class);

  private final LogScheduler scheduler;
  private final Clock clock;
  private long sweptNanos;

  LogPoller(LogScheduler scheduler, Clock clock) {
    this.scheduler = scheduler;
    this.clock = clock;
    this.sweptNanos = clock.nanoTime();
  }

  Duration interval() {
    return Duration.ofMillis(scheduler.isAwaited() ? 20 : 100);
  }

  void poll() {
    boolean sweep = clock.nanoTime() - sweptNanos > OwnedPartition.VERIFY_INTERVAL.toNanos();
    if (sweep) {
      sweptNanos = clock.nanoTime();
    }
    poll(sweep);
  }

  /** Reads the checkpoints of all logs, or of those that are deferred or awaited. */
  void poll(boolean sweep) {
    scheduler.toPoll(sweep).entrySet().stream()
        .collect(
            Collectors.groupingBy(log -> LogProjection.Location.of(log.getValue().projection())))
        .forEach((location, logs) -> {
          try {
            poll(logs, location.generation());
          } catch (CheckpointStoreException e) {
            if (sweep) {
              LOG.warn(
                  "cannot read the checkpoints of {} logs, retrying: {}",
                  logs.size(),
                  e.getMessage());
            }
          }
        });
  }

  private void poll(List<Map.Entry<String, LogProjection<?>>> logs, int generation) {
    long readNanos = clock.nanoTime();
    List<String> names = logs.stream().map(log -> log.getValue().projection().name()).toList();
    Map<String, JdbcLogs.Stored> found =
        logs.get(0).getValue().database().orElseThrow().read(names, generation);
    for (int i = 0; i < logs.size(); i++) {
      scheduler.polled(
          logs.get(i).getKey(),
          logs.get(i).getValue(),
          Optional.ofNullable(found.get(names.get(i))),
          readNanos);
    }
  }
}
