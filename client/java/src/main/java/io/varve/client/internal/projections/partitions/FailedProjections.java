package io.varve.client.internal.projections.partitions;

import io.varve.client.VarveClient;
import io.varve.client.internal.api.InternalClient;
import io.varve.client.internal.projections.definition.ProjectionDefinition;
import io.varve.client.internal.projections.time.Clock;
import io.varve.client.projections.CheckpointStore;
import io.varve.client.projections.LogsRunner;
import io.varve.client.projections.ProjectionException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.WeakHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tracks, per client, the projections whose runners have failed. Thread-safe. */
public final class FailedProjections {
  private static final Logger LOG = LoggerFactory.getLogger(FailedProjections.class);
  private static final long READ_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(2);

  public enum Kind {
    /** A live generation has failed. */
    FAILED,
    /** A live generation has left an event to a newer instance. */
    DEFERRED,
    /** A generation that is not live yet has ended, for either reason. */
    REBUILD
  }

  /** The log is empty unless the failure is a {@link LogsRunner}'s. */
  private record Key(String log, String name, int generation) {}

  private record Failure(
      Key key,
      Throwable cause,
      boolean deferral,
      AtomicInteger live,
      IntSupplier readLive,
      AtomicBoolean reading) {}

  // Guarded by the class.
  private static final Map<VarveClient, Map<Key, Failure>> FAILURES = new WeakHashMap<>();

  private FailedProjections() {}

  public static void failed(
      VarveClient client, String log, ProjectionDefinition<?> projection, int live, Throwable why) {
    // Not the projection itself, whose handler may keep the client from being collected.
    CheckpointStore<?> store = projection.store();
    Key key = new Key(log, projection.name(), projection.generation());
    add(
        client,
        key,
        why,
        projection.isDeferral(why),
        live,
        () -> store.liveGeneration(key.name).orElse(key.generation));
  }

  /** Records a failure that belongs to no generation. */
  public static void failed(VarveClient client, String name, Throwable why) {
    add(client, new Key(name, name, 0), why, false, 0, () -> 0);
  }

  /** Records that a generation of a projection or prefix has no runners, if it is live again. */
  public static void replaced(
      VarveClient client, CheckpointStore<?> store, String name, int generation) {
    String why = "the database has lost the switch-over of '" + name + "': call switchOver again";
    IntSupplier live = () -> Math.max(generation, store.liveGeneration(name).orElse(0));
    if (store.transactional()) {
      add(
          client,
          new Key("", name, generation),
          new ProjectionException(why),
          false,
          generation + 1,
          live);
    }
  }

  private static synchronized void add(
      VarveClient client,
      Key key,
      Throwable why,
      boolean deferral,
      int live,
      IntSupplier readLive) {
    FAILURES
        .computeIfAbsent(client, any -> new HashMap<>())
        .put(
            key,
            new Failure(
                key, why, deferral, new AtomicInteger(live), readLive, new AtomicBoolean()));
  }

  public static synchronized void started(
      VarveClient client, String log, String name, int generation) {
    Map<Key, Failure> failures = FAILURES.getOrDefault(client, new HashMap<>());
    failures.remove(new Key(log, name, generation));
    failures.remove(new Key(log, log, 0));
  }

  public static synchronized void dropped(VarveClient client, String log) {
    FAILURES.getOrDefault(client, new HashMap<>()).keySet().removeIf(key -> key.log.equals(log));
  }

  public static Map<String, Throwable> of(VarveClient client, Kind kind) {
    boolean rebuilds = kind == Kind.REBUILD;
    List<Failure> all = all(client);
    all.removeIf(failure ->
        rebuilds
            ? failure.key.generation <= failure.live.get()
            : failure.deferral != (kind == Kind.DEFERRED));
    // One read at a time, or health checks would pile up threads while a store hangs.
    List<Failure> idle = all.stream().filter(one -> !one.reading.getAndSet(true)).toList();
    if (!idle.isEmpty()) {
      refresh(idle);
    }
    Map<String, Throwable> found = new TreeMap<>();
    for (Failure failure : all) {
      if (Integer.compare(failure.key.generation, failure.live.get()) == (rebuilds ? 1 : 0)) {
        found.put(failure.key.name, failure.cause);
      }
    }
    return Collections.unmodifiableMap(found);
  }

  /** Any process may have switched over. Keeps the last answers if a store is slow or down. */
  private static void refresh(List<Failure> failures) {
    FutureTask<Void> read =
        new FutureTask<>(
            () -> {
              try {
                failures.forEach(one -> one.live.set(one.readLive.getAsInt()));
              } finally {
                failures.forEach(one -> one.reading.set(false));
              }
            },
            null);
    Clock.SYSTEM.newThread("varve-projection-health", read).start();
    try {
      Clock.SYSTEM.get(read, READ_TIMEOUT_NANOS);
    } catch (ExecutionException | TimeoutException e) {
      LOG.warn("cannot read which generations are live: {}", e.toString());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @SuppressWarnings("ReferenceEquality")
  private static synchronized List<Failure> all(VarveClient client) {
    List<Failure> all = new ArrayList<>();
    FAILURES.forEach((other, failures) -> {
      if (other == client
          || client.clusters().contains(other)
          || (client instanceof InternalClient owner && owner.owns(other))) {
        all.addAll(failures.values());
      }
    });
    return all;
  }
}
