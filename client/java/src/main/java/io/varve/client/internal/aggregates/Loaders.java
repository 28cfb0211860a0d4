package io.varve.client.internal.aggregates;

import io.varve.client.VarveClient;
import io.varve.client.aggregates.Aggregate;
import io.varve.client.aggregates.TypedAggregate;
import io.varve.client.internal.util.LruMap;
import io.varve.client.serialization.EventCodec;
import io.varve.client.serialization.EventTypes;
import io.varve.client.serialization.JsonEventSerializer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The loader of each aggregate that a set of commands uses, in any log. Thread-safe. */
public final class Loaders {
  /** A definition that captures a command's data is a new one at each execution. */
  private static final int MAX_AGGREGATES = 256;

  private static volatile @Nullable Function<Object, StateLoader<?>> accessor;

  private final EventCodec codec;
  private final Map<Aggregate<?>, StateLoader<?>> configured = new HashMap<>();
  private final Map<Aggregate<?>, StateLoader<?>> created = LruMap.create(MAX_AGGREGATES);

  /**
   * Creates a registry.
   *
   * @param instances of {@code Aggregates}, whose loaders are used; others get default ones
   * @throws IllegalArgumentException if two of them have the same aggregate, or a typed one lacks
   *     the codec's types
   */
  public Loaders(EventCodec codec, List<?> instances) {
    this.codec = codec;
    for (Object instance : instances) {
      StateLoader<?> loader = Objects.requireNonNull(accessor).apply(instance);
      if (loader.aggregate() instanceof TypedAggregate
          && !hasAll(loader.fold().codec().types(), codec.types())) {
        throw new IllegalArgumentException(
            "the Aggregates for %s lack some of the commands' event types: give both the same EventTypes"
                .formatted(loader.aggregate()));
      }
      if (isCustomized(loader.fold().codec()) != isCustomized(codec)) {
        throw new IllegalArgumentException(
            "the Aggregates for %s and the commands differ in their JSON customizations: give both the same EventTypes"
                .formatted(loader.aggregate()));
      }
      if (configured.putIfAbsent(loader.aggregate(), loader) != null) {
        throw new IllegalArgumentException(
            "there are two Aggregates for " + loader.aggregate() + ": keep one");
      }
    }
  }

  private static boolean isCustomized(EventCodec codec) {
    return codec.jsonSerializer().filter(JsonEventSerializer::isCustomized).isPresent();
  }

  private static boolean hasAll(EventTypes types, EventTypes others) {
    return types.classes().containsAll(others.classes())
        && types.ignored().containsAll(others.ignored());
  }

  /** Called when {@code Aggregates} is initialized, whose API must not show its loader. */
  public static void setAccessor(Function<Object, StateLoader<?>> loaderOf) {
    accessor = loaderOf;
  }

  /** Returns an aggregate's loader for a client's log. */
  @SuppressWarnings("unchecked") // Each loader is stored under its own aggregate.
  public <S> StateLoader<S> of(Aggregate<S> aggregate, VarveClient client) {
    StateLoader<?> loader = configured.get(Objects.requireNonNull(aggregate, "aggregate"));
    if (loader == null) {
      loader =
          created.computeIfAbsent(
              aggregate,
              _ ->
                  StateLoader.create(
                      client, aggregate, codec, true, StateLoader.CACHE_SIZE, Optional.empty(), 1));
    }
    return ((StateLoader<S>) loader).forLog(client);
  }

  /** Records the versions after an append, so that no command decides on an earlier state. */
  public void appended(String log, Map<String, Long> versions) {
    List<StateLoader<?>> all = new ArrayList<>(created.values());
    all.addAll(configured.values());
    for (StateLoader<?> loader : all) {
      versions.forEach(loader.cache().forLog(log)::outdate);
    }
  }
}
