package io.varve.client.internal.projections.leases;

import io.varve.client.ReadConsistency;
import io.varve.client.internal.projections.failures.Causes;
import io.varve.client.internal.projections.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds a fair share of a projection's leases. Not thread-safe: one thread calls {@link #tick} at
 * least six times per lease duration.
 *
 * <p>A lease is a source in the log. A runner that has seen no new version for a full lease
 * duration, by its own monotonic clock, may take the lease with an append that expects that
 * version. Only one contender succeeds, and a holder that renewed in the meantime keeps the lease.
 * Clocks are never compared between processes.
 *
 * <p>A paused holder may not know that it lost its lease, so leases only ensure a single owner most
 * of the time. The fencing token in the checkpoint's transaction is what prevents an event from
 * being applied twice.
 */
public final class Leases {

  private static final Logger LOG = LoggerFactory.getLogger(Leases.class);

  /** Starts and stops the workers of leased partitions. */
  public interface Holder {
    /** Called when a lease is acquired, with a token greater than any before. */
    void acquired(int partition, long token);

    /** Asks the partition's worker to stop, without waiting. */
    void end(int partition);

    /** Whether the partition's worker is still running. */
    boolean runs(int partition);
  }

  private static final class Held {
    long version;
    long renewedNanos;
    boolean releasing;
  }

  private record Seen(LeaseLog.State state, long sinceNanos) {}

  private record Heartbeat(LeaseLog.Heartbeat latest, long sinceNanos) {}

  private final LeaseLog log;
  private final Holder holder;
  private final Clock clock;
  private final String runner;
  private final int partitions;
  private final long leaseNanos;
  private final Map<Integer, Held> held = new HashMap<>();
  private final Map<Integer, Seen> seen = new HashMap<>();
  private final Map<String, Heartbeat> heartbeats = new LinkedHashMap<>();
  private final Set<String> failing = new HashSet<>();
  private long heartbeatNanos;
  private boolean heartbeatSent;

  public Leases(LeaseLog log, int partitions, Holder holder, Clock clock) {
    this.log = log;
    this.holder = holder;
    this.clock = clock;
    this.runner = log.runner;
    this.partitions = partitions;
    this.leaseNanos = log.lease.toNanos();
  }

  /** The interval between ticks. */
  public Duration interval() {
    long sixth = leaseNanos / 6;
    return Duration.ofNanos(
        Math.max(TimeUnit.MILLISECONDS.toNanos(20), Math.min(sixth, 1_000_000_000L)));
  }

  /** Renews held leases, releases those above the fair share, and takes free ones. */
  public void tick() throws InterruptedException {
    Optional<CompletableFuture<?>> heartbeat = sendHeartbeat();
    renew();
    if (heartbeat.isPresent()) {
      heartbeatSent = value("sending a heartbeat", heartbeat.get()).isPresent();
    }
    int share = share();
    observe();
    releaseSurplus(share);
    take(share);
  }

  /** Releases the leases whose workers have stopped. */
  public void close() throws InterruptedException {
    List<CompletableFuture<?>> last = new ArrayList<>();
    held.forEach((partition, lease) -> {
      if (!holder.runs(partition)) {
        last.add(log.append(partition, LeaseLog.RELEASED, lease.version));
      }
    });
    last.add(log.deleteHeartbeat(runner));
    for (CompletableFuture<?> append : last) {
      // If the release fails, the lease expires.
      var _ = value("releasing a lease", append);
    }
    held.clear();
  }

  /** Forgets a lease that this runner no longer holds. */
  public void lost(int partition) {
    held.remove(partition);
    seen.remove(partition);
  }

  // ---- heartbeats and renewals ----

  /** Sends a heartbeat if due. The caller awaits it after the renewals, so as not to delay them. */
  private Optional<CompletableFuture<?>> sendHeartbeat() {
    long now = clock.nanoTime();
    if (heartbeatSent && now - heartbeatNanos <= leaseNanos / 3) {
      return Optional.empty();
    }
    heartbeatNanos = now;
    return Optional.of(log.appendHeartbeat());
  }

  private void renew() throws InterruptedException {
    Map<Integer, CompletableFuture<Optional<Long>>> renewals = new HashMap<>();
    long now = clock.nanoTime();
    for (Map.Entry<Integer, Held> entry : held.entrySet()) {
      if (now - entry.getValue().renewedNanos > leaseNanos / 3) {
        renewals.put(
            entry.getKey(), log.append(entry.getKey(), LeaseLog.RENEWED, entry.getValue().version));
      }
    }
    for (Map.Entry<Integer, CompletableFuture<Optional<Long>>> renewal : renewals.entrySet()) {
      int partition = renewal.getKey();
      Held lease = held.get(partition);
      Optional<Optional<Long>> response = value("renewing a lease", renewal.getValue());
      if (response.isPresent()) {
        if (response.get().isPresent()) {
          lease.version = response.get().get();
          lease.renewedNanos = now;
        } else {
          confirm(partition, lease, now);
        }
      } else if (clock.nanoTime() - lease.renewedNanos > leaseNanos) {
        // Other runners may already consider the lease expired.
        drop(partition, "it could not be renewed in time");
      } else {
        confirm(partition, lease, now);
      }
    }
  }

  /** Reads the lease's holder after a renewal that was rejected or has an unknown outcome. */
  private void confirm(int partition, Held lease, long sentNanos) throws InterruptedException {
    Optional<LeaseLog.State> state =
        value("reading a lease", log.read(partition, ReadConsistency.linearizable()));
    if (state.isEmpty()) {
      return;
    }
    if (state.get().runner().equals(runner) && !state.get().released()) {
      if (state.get().version() > lease.version) {
        lease.version = state.get().version();
        lease.renewedNanos = sentNanos;
      }
    } else {
      drop(partition, "runner " + state.get().runner() + " has it");
    }
  }

  private void drop(int partition, String why) {
    LOG.warn("lost the lease {}: {}", log.source(partition), why);
    lost(partition);
    holder.end(partition);
  }

  /** Returns this runner's fair number of partitions, given the live runners it knows of. */
  private int share() throws InterruptedException {
    Optional<List<LeaseLog.Heartbeat>> latest = value("reading heartbeats", log.readHeartbeats());
    long now = clock.nanoTime();
    if (latest.isPresent()) {
      Set<String> named = new HashSet<>();
      for (LeaseLog.Heartbeat read : latest.get()) {
        named.add(read.runner());
        Heartbeat known = heartbeats.get(read.runner());
        if (known == null || known.latest().version() < read.version()) {
          heartbeats.put(read.runner(), new Heartbeat(read, now));
        }
      }
      heartbeats.keySet().retainAll(named);
    }
    int others = 0;
    for (Map.Entry<String, Heartbeat> heartbeat : new LinkedHashMap<>(heartbeats).entrySet()) {
      if (heartbeat.getKey().equals(runner)) {
        continue;
      }
      long silent = now - heartbeat.getValue().sinceNanos();
      if (silent <= leaseNanos) {
        others += heartbeat.getValue().latest().shares() ? 1 : 0;
      } else if (silent > 10 * leaseNanos) {
        // Delete the dead runner's key. If the runner resumes, its next heartbeat restores it.
        heartbeats.remove(heartbeat.getKey());
        var _ = value("removing a dead runner", log.deleteHeartbeat(heartbeat.getKey()));
      }
    }
    return (partitions + others) / (others + 1);
  }

  // ---- other runners' leases ----

  private void observe() throws InterruptedException {
    Map<Integer, CompletableFuture<LeaseLog.State>> reads = new HashMap<>();
    for (int partition = 0; partition < partitions; partition++) {
      if (!held.containsKey(partition)) {
        reads.put(partition, log.read(partition, ReadConsistency.local()));
      }
    }
    for (Map.Entry<Integer, CompletableFuture<LeaseLog.State>> read : reads.entrySet()) {
      Optional<LeaseLog.State> state = value("reading a lease", read.getValue());
      if (state.isPresent()) {
        Seen before = seen.get(read.getKey());
        if (before == null || before.state().version() < state.get().version()) {
          seen.put(read.getKey(), new Seen(state.get(), clock.nanoTime()));
        }
      }
    }
  }

  private boolean isFree(Seen lease) {
    long silent = clock.nanoTime() - lease.sinceNanos();
    return lease.state().released()
        || silent > Math.max(leaseNanos, lease.state().lease().toNanos());
  }

  private void releaseSurplus(int share) throws InterruptedException {
    long keeping = held.values().stream().filter(lease -> !lease.releasing).count();
    for (Map.Entry<Integer, Held> entry : held.entrySet()) {
      if (keeping <= share) {
        break;
      }
      if (!entry.getValue().releasing) {
        entry.getValue().releasing = true;
        holder.end(entry.getKey());
        keeping--;
      }
    }
    // A lease is renewed until its worker has stopped.
    for (Integer partition : List.copyOf(held.keySet())) {
      Held lease = held.get(partition);
      if (lease.releasing && !holder.runs(partition)) {
        Optional<Optional<Long>> response =
            value("releasing a lease", log.append(partition, LeaseLog.RELEASED, lease.version));
        if (response.isPresent()) {
          lost(partition);
        }
      }
    }
  }

  private void take(int share) throws InterruptedException {
    long wanted = share - held.values().stream().filter(lease -> !lease.releasing).count();
    // Start at a random partition to reduce contention among runners that start together.
    int first = clock.random().nextInt(partitions);
    for (int i = 0; i < partitions && wanted > 0; i++) {
      int partition = (first + i) % partitions;
      Seen lease = seen.get(partition);
      if (held.containsKey(partition) || lease == null || !isFree(lease)) {
        continue;
      }
      long now = clock.nanoTime();
      Optional<Optional<Long>> response =
          value("taking a lease", log.append(partition, LeaseLog.TAKEN, lease.state().version()));
      if (response.isPresent() && response.get().isPresent()) {
        Held mine = new Held();
        mine.version = response.get().get();
        mine.renewedNanos = now;
        held.put(partition, mine);
        seen.remove(partition);
        wanted--;
        LOG.info("took the lease {} with token {}", log.source(partition), mine.version);
        holder.acquired(partition, mine.version);
      }
      // An attempt with an unknown outcome may have committed. The lease then appears held but is
      // not renewed, so it expires.
    }
  }

  /**
   * Awaits the result; returns empty after a transient failure, which a later tick retries.
   *
   * @throws RuntimeException on a permanent failure, such as a missing permission
   */
  private <V> Optional<V> value(String what, CompletableFuture<V> future)
      throws InterruptedException {
    try {
      @Nullable V value = clock.get(future, leaseNanos);
      failing.remove(what);
      return Optional.ofNullable(value);
    } catch (ExecutionException | CompletionException | TimeoutException e) {
      if (e.getCause() instanceof RuntimeException cause && Causes.isPermanent(cause)) {
        throw cause;
      }
      if (failing.add(what)) {
        LOG.warn("{} failed and will be retried: {}", what, e.toString());
      }
      return Optional.empty();
    }
  }
}
