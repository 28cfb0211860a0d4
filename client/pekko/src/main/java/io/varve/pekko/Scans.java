package io.varve.pekko;

import io.varve.client.Event;
import io.varve.client.EventsPage;
import io.varve.client.LatestOptions;
import io.varve.client.ReadOptions;
import io.varve.client.VarveClient;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Predicate;

/**
 * Reads events page by page for recoveries and deletions, which are too many to materialize a
 * stream for each. A visitor runs on the executor, and returns whether it needs more events.
 */
final class Scans {
  /** A large page takes one of the client's 256 open reads, and a further one would be refused. */
  private static final int MAX_OPEN_READS = 240;

  private static final int LATER_KEYS = 256;

  final Executor executor;
  private final Limiter reads;

  Scans(Executor executor) {
    this.executor = executor;
    reads = new Limiter(MAX_OPEN_READS, executor);
  }

  CompletableFuture<EventsPage> page(VarveClient log, ReadOptions read) {
    return reads.run(() -> log.readPageAsync(read));
  }

  /** Reads a source's newest event, or the gap marker in its place. */
  CompletableFuture<Optional<Event>> newest(VarveClient log, String source) {
    return page(log, ReadOptions.builder().source(source).backward().limit(1).tellMissing().build())
        .thenApply(page -> page.events().stream().findFirst());
  }

  /** Visits the events of a page and of those that follow it. */
  CompletableFuture<Void> events(
      VarveClient log, CompletableFuture<EventsPage> first, Predicate<Event> visitor) {
    return first.thenComposeAsync(
        page ->
            visitAll(page.events(), visitor) && page.next().isPresent()
                ? events(log, page(log, Pages.next(page).orElseThrow()), visitor)
                : Futures.DONE,
        executor);
  }

  /** Visits the newest event of each key. */
  CompletableFuture<Void> keys(VarveClient log, LatestOptions first, Predicate<Event> visitor) {
    return log.readLatestPageAsync(first)
        .thenComposeAsync(
            page ->
                visitAll(page.events(), visitor) && page.next().isPresent()
                    ? keys(log, widened(page.next().get()), visitor)
                    : Futures.DONE,
            executor);
  }

  private static LatestOptions widened(LatestOptions next) {
    return LatestOptions.builder(next.source())
        .keyPrefix(next.keyPrefix())
        .afterKey(next.afterKey())
        .asOf(next.asOf())
        .pageSize(LATER_KEYS)
        .build();
  }

  private static boolean visitAll(List<Event> events, Predicate<Event> visitor) {
    for (Event event : events) {
      if (!visitor.test(event)) {
        return false;
      }
    }
    return true;
  }
}
