package io.varve.client.projections;

import io.varve.client.AppendRequest;
import io.varve.client.AppendResult;
import io.varve.client.Event;
import io.varve.client.ExpectedVersion;
import io.varve.client.LatestOptions;
import io.varve.client.LatestPage;
import io.varve.client.NewEvent;
import io.varve.client.ReadConsistency;
import io.varve.client.ReadOptions;
import io.varve.client.VarveClient;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Stores a projection's leases as events in the log. Each partition has a source whose version is
 * the fencing token. One more source holds heartbeats, keyed by runner. Thread-safe.
 */
final class LeaseLog {

  static final String TAKEN = "LeaseTaken";
  static final String RENEWED = "LeaseRenewed";
  static final String RELEASED = "LeaseReleased";
  static final String RUNNING = "RunnerRunning";

  /**
   * The newest event of a lease.
   *
   * @param version the event's version; 0 if the lease was never held
   * @param runner the runner that wrote the event
   * @param released whether the lease was released
   * @param lease how long the lease lasts without renewal
   */
  record State(long version, String runner, boolean released, Duration lease) {
    static State never() {
      return new State(0, "", true, Duration.ZERO);
    }
  }

  private final VarveClient client;
  private final String prefix;
  private final String runner;
  private final Duration lease;
  private final Duration deadline;

  LeaseLog(VarveClient client, Projection<?> projection, String runner) {
    this.client = client;
    this.prefix =
        Projection.RESERVED_PREFIX + projection.name() + "/" + projection.generation() + "/";
    this.runner = runner;
    this.lease = projection.lease();
    // Time out after a third of the lease, which leaves time to retry a renewal.
    this.deadline = lease.dividedBy(3);
  }

  /** The source of a partition's lease. */
  String source(int partition) {
    return prefix + "lease/" + partition;
  }

  private String runners() {
    return prefix + "runners";
  }

  /** Reads the newest state of a lease. The result may be stale. */
  CompletableFuture<State> read(int partition, ReadConsistency consistency) {
    return client
        .readAsync(
            ReadOptions.builder()
                .source(source(partition))
                .backward()
                .tellMissing()
                .limit(1)
                .consistency(consistency)
                .deadline(deadline)
                .build())
        .thenCompose(
            events -> {
              if (events.isEmpty() || !events.get(0).isMissing()) {
                return CompletableFuture.completedFuture(
                    events.isEmpty() ? State.never() : state(events.get(0)));
              }
              // The event has expired, but the holder may be alive: allow it time to renew.
              return client
                  .sourceAsync(source(partition), consistency)
                  .thenApply(now -> new State(now.version(), "", false, lease));
            });
  }

  private State state(Event event) {
    Duration duration;
    try {
      duration = Duration.ofMillis(Long.parseLong(event.data().toUtf8()));
    } catch (NumberFormatException | ArithmeticException e) {
      duration = lease;
    }
    return new State(event.version(), event.id(), event.type().equals(RELEASED), duration);
  }

  /**
   * Takes, renews or releases a lease if it still has the given version.
   *
   * @return the new version; empty if another write came first
   */
  CompletableFuture<Optional<Long>> append(int partition, String type, long version) {
    String source = source(partition);
    return client
        .appendAsync(
            AppendRequest.builder()
                .event(event(source, type).build())
                .condition(ExpectedVersion.exactly(source, version))
                .deadline(deadline)
                .build())
        .thenApply(
            result ->
                result instanceof AppendResult.Appended appended
                    ? Optional.of(appended.version(source))
                    : Optional.empty());
  }

  private NewEvent.Builder event(String source, String type) {
    return NewEvent.builder(source, type)
        .id(runner)
        .data(Long.toString(lease.toMillis()))
        .contentType("text/plain");
  }

  /** Appends this runner's heartbeat. */
  CompletableFuture<?> appendHeartbeat() {
    return client.appendAsync(
        AppendRequest.builder()
            .event(event(runners(), RUNNING).key(runner).build())
            .deadline(deadline)
            .build());
  }

  /** Appends a tombstone for a runner's heartbeat. */
  CompletableFuture<?> deleteHeartbeat(String which) {
    return client.appendAsync(
        AppendRequest.builder()
            .event(event(runners(), RUNNING).key(which).tombstone(true).build())
            .deadline(deadline)
            .build());
  }

  /** Reads each runner's latest heartbeat, at most {@link LatestOptions#MAX_PAGE_SIZE}. */
  CompletableFuture<List<Event>> readHeartbeats() {
    return client
        .readLatestPageAsync(
            LatestOptions.builder(runners())
                .consistency(ReadConsistency.local())
                .deadline(deadline)
                .build())
        .thenApply(LatestPage::events);
  }
}
