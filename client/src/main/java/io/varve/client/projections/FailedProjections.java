package io.varve.client.projections;

import io.varve.client.VarveClient;
import io.varve.client.internal.DefaultVarveClient;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.WeakHashMap;
import java.util.function.IntSupplier;

/** Tracks, per client, the projections whose runners have failed. Thread-safe. */
final class FailedProjections {
  /** The log is empty unless the failure is a {@link LogsRunner}'s. */
  private record Key(String log, String name, int generation) {}

  private static final class Failure {
    final Key key;
    final Throwable cause;
    final IntSupplier readLive;
    volatile int live;

    Failure(Key key, Throwable cause, IntSupplier readLive) {
      this.key = key;
      this.cause = cause;
      this.readLive = readLive;
      this.live = key.generation;
    }

    /** Returns false, and keeps the last answer, if the store cannot be read. */
    boolean refresh() {
      try {
        live = live > key.generation ? live : readLive.getAsInt();
        return true;
      } catch (RuntimeException unreadable) {
        return false;
      }
    }
  }

  // Guarded by the class.
  private static final Map<VarveClient, Map<Key, Failure>> FAILURES = new WeakHashMap<>();

  private FailedProjections() {}

  static void failed(VarveClient client, String log, Projection<?> projection, Throwable why) {
    // Not the projection itself, whose handler may keep the client from being collected.
    CheckpointStore<?> store = projection.store();
    Key key = new Key(log, projection.name(), projection.generation());
    Failure failure =
        new Failure(key, why, () -> store.liveGeneration(key.name).orElse(key.generation));
    failure.refresh();
    add(client, failure);
  }

  /** Records a failure that belongs to no generation. */
  static void failed(VarveClient client, String name, Throwable why) {
    add(client, new Failure(new Key(name, name, 0), why, () -> 0));
  }

  private static synchronized void add(VarveClient client, Failure failure) {
    FAILURES.computeIfAbsent(client, any -> new HashMap<>()).put(failure.key, failure);
  }

  static synchronized void started(VarveClient client, String log, Projection<?> projection) {
    FAILURES
        .getOrDefault(client, new HashMap<>())
        .remove(new Key(log, projection.name(), projection.generation()));
    started(client, log);
  }

  static synchronized void started(VarveClient client, String name) {
    FAILURES.getOrDefault(client, new HashMap<>()).remove(new Key(name, name, 0));
  }

  static synchronized void dropped(VarveClient client, String log) {
    FAILURES.getOrDefault(client, new HashMap<>()).keySet().removeIf(key -> key.log.equals(log));
  }

  static Map<String, Throwable> ofLiveGenerations(VarveClient client) {
    return of(client, 0);
  }

  static Map<String, Throwable> ofRebuilds(VarveClient client) {
    return of(client, 1);
  }

  /** Selects the failures whose generation compares to the live one as {@code order}. */
  private static Map<String, Throwable> of(VarveClient client, int order) {
    Map<String, Throwable> found = new TreeMap<>();
    boolean readable = true;
    for (Failure failure : all(client)) {
      // Any process may have switched over since. An unreachable store is waited for only once.
      readable = readable && failure.refresh();
      if (Integer.compare(failure.key.generation, failure.live) == order) {
        found.put(failure.key.name, failure.cause);
      }
    }
    return Collections.unmodifiableMap(found);
  }

  private static synchronized List<Failure> all(VarveClient client) {
    List<Failure> all = new ArrayList<>();
    FAILURES.forEach(
        (other, failures) -> {
          if (other == client
              || client.clusters().contains(other)
              || (client instanceof DefaultVarveClient owner && owner.owns(other))) {
            all.addAll(failures.values());
          }
        });
    return all;
  }
}
