package io.varve.gateway.sse;

import io.varve.client.Event;
import io.varve.client.Filter;
import io.varve.client.Head;
import io.varve.client.ReadConsistency;
import io.varve.client.ReadOptions;
import io.varve.client.VarveClient;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * A stream's starting point.
 *
 * @param head a recent head
 * @param after the exclusive start position
 * @param reset the reason for a reset, if the client comes from another history
 */
record StreamStart(
    LogHistory history, UUID logIdentity, long head, long after, Optional<String> reset) {

  /** The maximum attempts when the log is replaced concurrently. */
  private static final int CHECKS = 2;

  /** Fetches the head and validates the query's filter. */
  static CompletableFuture<StreamStart> find(Supplier<LogHistory> current, StreamQuery query) {
    return find(current, query, CHECKS);
  }

  private static CompletableFuture<StreamStart> find(
      Supplier<LogHistory> current, StreamQuery query, int looks) {
    LogHistory history = current.get();
    return after(history.client, query)
        .thenCompose(after -> look(history, query, after))
        .exceptionallyCompose(failure -> {
          history.noticed(failure);
          return history.isOver() && looks > 1
              ? find(current, query, looks - 1)
              : CompletableFuture.failedFuture(failure);
        });
  }

  private static CompletableFuture<OptionalLong> after(VarveClient client, StreamQuery query) {
    return query
        .since()
        .map(since -> since.position(client).thenApply(OptionalLong::of))
        .orElseGet(() -> CompletableFuture.completedFuture(query.after()));
  }

  private static CompletableFuture<StreamStart> look(
      LogHistory history, StreamQuery query, OptionalLong after) {
    VarveClient client = history.client;
    return head(history)
        .thenCompose(head ->
            after.orElse(0) > head
                // A local head may be stale.
                ? client.headAsync(ReadConsistency.linearizable()).thenApply(Head::position)
                : CompletableFuture.completedFuture(head))
        .thenCompose(head -> probe(client, query.filter(), head).thenApply(fine -> head))
        .thenApply(head ->
            of(history, client.logIdentity().orElseThrow(), head, after.orElse(head), query));
  }

  private static StreamStart of(
      LogHistory history, UUID identity, long head, long after, StreamQuery query) {
    Optional<String> reset = Optional.empty();
    if (query.logIdentity().isPresent() && !query.logIdentity().get().equals(identity)) {
      reset =
          Optional.of(
              "the log's identity is not "
                  + query.logIdentity().get()
                  + ": the cluster was restored or replaced");
    } else if (after > head) {
      reset =
          Optional.of(
              query.afterField()
                  + " "
                  + after
                  + " is above the head "
                  + head
                  + ": it comes from a different log history");
    }
    return new StreamStart(history, identity, head, after, reset);
  }

  /** Reads the head, falling back to a local read when there is no majority. */
  private static CompletableFuture<Long> head(LogHistory history) {
    return history
        .confirmHead()
        .exceptionallyCompose(failure ->
            Retries.isRetryable(failure)
                ? history.client.headAsync(ReadConsistency.local())
                : CompletableFuture.failedFuture(failure))
        .thenApply(head -> {
          history.noteExpired(head.newestExpired());
          return head.position();
        });
  }

  /** Has the node validate the filter through a one-event read before the stream starts. */
  private static CompletableFuture<List<Event>> probe(
      VarveClient client, Optional<Filter> filter, long head) {
    return filter
        .map(asked ->
            client.readAsync(
                ReadOptions.builder()
                    .filter(asked)
                    .fromPosition(Math.max(1, head))
                    .limit(1)
                    .tellMissing()
                    .consistency(ReadConsistency.local())
                    .build()))
        .orElseGet(() -> CompletableFuture.completedFuture(List.of()));
  }
}
