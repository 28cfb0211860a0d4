package io.varve.pekko;

import io.varve.client.Event;
import io.varve.client.EventsPage;
import io.varve.client.ReadOptions;
import io.varve.client.VarveClient;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.pekko.NotUsed;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.stream.javadsl.Source;

/** Turns the client's paged reads into streams, which fetch a page when they need it. */
final class Pages {
  /** Reads up to this size share a call, and do not count towards the client's open reads. */
  private static final int EVENTS_PER_PAGE = 256;

  private Pages() {}

  static <O, P, T> Source<T, NotUsed> of(
      O first,
      Function<O, CompletableFuture<P>> fetch,
      Function<P, List<T>> items,
      Function<P, Optional<O>> next) {
    return Source.<Optional<O>, List<T>>unfoldAsync(
            Optional.of(first),
            options ->
                options.isEmpty()
                    ? CompletableFuture.completedFuture(Optional.empty())
                    : fetch
                        .apply(options.get())
                        .thenApply(
                            page -> Optional.of(Pair.create(next.apply(page), items.apply(page)))))
        .mapConcat(page -> page);
  }

  /** Reads events, with gap markers. */
  static Source<Event, NotUsed> events(VarveClient log, ReadOptions.Builder read) {
    return of(
        read.tellMissing().limit(EVENTS_PER_PAGE).build(),
        log::readPageAsync,
        EventsPage::events,
        EventsPage::next);
  }

  /** Reads a source's events after a version, with gap markers. */
  static Source<Event, NotUsed> after(VarveClient log, String source, long version) {
    return events(log, ReadOptions.builder().source(source).fromVersion(version + 1));
  }

  /** Reads a source's newest event, or the gap marker in its place. */
  static CompletableFuture<Optional<Event>> newest(VarveClient log, String source) {
    return log.readAsync(
            ReadOptions.builder().source(source).backward().limit(1).tellMissing().build())
        .thenApply(events -> events.stream().findFirst());
  }
}
