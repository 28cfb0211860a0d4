package io.varve.client.projections;

import io.varve.client.VarveClient;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import java.util.WeakHashMap;

/** Tracks, per client, the projections whose runners have failed. Thread-safe. */
final class FailedProjections {

  // Guarded by the class.
  private static final Map<VarveClient, Map<String, Throwable>> FAILURES = new WeakHashMap<>();

  private FailedProjections() {}

  static synchronized void failed(VarveClient client, String projection, Throwable why) {
    FAILURES.computeIfAbsent(client, any -> new TreeMap<>()).put(projection, why);
  }

  static synchronized void started(VarveClient client, String projection) {
    FAILURES.getOrDefault(client, new TreeMap<>()).remove(projection);
  }

  static synchronized Map<String, Throwable> of(VarveClient client) {
    Map<String, Throwable> failures = new TreeMap<>(FAILURES.getOrDefault(client, Map.of()));
    client.clusters().forEach(cluster -> failures.putAll(FAILURES.getOrDefault(cluster, Map.of())));
    return Collections.unmodifiableMap(failures);
  }
}
