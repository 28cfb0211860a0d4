package io.varve.pekko;

import io.varve.client.Event;
import io.varve.client.EventsPage;
import io.varve.client.ReadOptions;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.pekko.NotUsed;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.stream.javadsl.Source;

/** Sizes the pages of reads, and turns them into streams, which fetch a page when they need it. */
final class Pages {
  /** Reads up to this size share a call, and do not count towards the client's open reads. */
  private static final int MAX_EVENTS = 256;

  /** The size of a page whose events are no larger than those of the page before. */
  private static final int TARGET_BYTES = 8 << 20;

  /** Nothing is known yet of the events' sizes. */
  private static final int FIRST_EVENTS = 64;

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
  static Source<Event, NotUsed> events(
      Function<ReadOptions, CompletableFuture<EventsPage>> fetch, ReadOptions.Builder read) {
    return of(first(read), fetch, EventsPage::events, Pages::next);
  }

  /** The first page of a read, with gap markers. */
  static ReadOptions first(ReadOptions.Builder read) {
    return read.tellMissing().limit(FIRST_EVENTS).build();
  }

  static Optional<ReadOptions> next(EventsPage page) {
    return page.next().map(next -> withLimit(next, limitAfter(page)));
  }

  private static int limitAfter(EventsPage page) {
    int largest =
        page.events().stream().mapToInt(e -> e.data().size() + e.metadata().size()).max().orElse(0);
    return Math.min(MAX_EVENTS, 1 + TARGET_BYTES / (1 + largest));
  }

  private static ReadOptions withLimit(ReadOptions read, int limit) {
    return new ReadOptions(
        read.source(),
        read.filter(),
        read.fromPosition(),
        read.fromVersion(),
        read.backward(),
        limit,
        read.consistency(),
        read.deadline(),
        read.tellMissing(),
        read.tellErasures());
  }

  /** Selects a source's events after a version. */
  static ReadOptions.Builder after(String source, long version) {
    return ReadOptions.builder().source(source).fromVersion(version + 1);
  }
}
