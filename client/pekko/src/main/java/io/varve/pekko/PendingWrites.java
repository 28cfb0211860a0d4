package io.varve.pekko;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Orders each entity's calls after its unfinished writes, which may be those of its previous
 * incarnation. Thread-safe.
 */
final class PendingWrites {
  private static final CompletableFuture<?> NONE = CompletableFuture.completedFuture(null);

  private final Map<String, CompletableFuture<?>> byEntity = new ConcurrentHashMap<>();

  <T> CompletableFuture<T> read(String persistenceId, Supplier<CompletionStage<T>> call) {
    return byEntity
        .getOrDefault(persistenceId, NONE)
        .handle((result, failure) -> call)
        .thenCompose(Supplier::get);
  }

  synchronized <T> CompletableFuture<T> write(
      String persistenceId, Supplier<CompletionStage<T>> call) {
    CompletableFuture<T> write = read(persistenceId, call);
    byEntity.put(persistenceId, write);
    return write.whenComplete((result, failure) -> byEntity.remove(persistenceId, write));
  }
}
