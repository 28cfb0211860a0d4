package io.varve.client.projections;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Keeps checkpoints in memory, for tests and for projections that are rebuilt on every start.
 * Events are applied at least once. Memory use grows with the number of projections, partitions and
 * parked sources. Thread-safe.
 */
public final class MemoryCheckpointStore extends LocalStore {

  private final Map<String, String> selections = new HashMap<>();

  /** Creates an empty store. */
  public MemoryCheckpointStore() {}

  @Override
  Optional<LocalProjection> load(String projection) {
    return Optional.empty();
  }

  @Override
  void store(String projection, LocalProjection changed) {
    // Nothing to persist.
  }

  @Override
  String loadSelection(String key) {
    return selections.getOrDefault(key, "");
  }

  @Override
  void storeSelection(String key, String selection) {
    selections.put(key, selection);
  }
}
