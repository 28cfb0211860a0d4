package io.varve.client.internal.read;

import io.varve.client.Event;
import io.varve.client.EventsPage;
import io.varve.client.Filter;
import io.varve.client.ReadOptions;
import io.varve.client.VarveException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/** Reads a page for a filter that has too many items for one request. */
public final class MergedPage {

  private MergedPage() {}

  /** Reads a page up to a head. */
  public interface Reader {
    CompletableFuture<EventsPage> read(ReadOptions options, long head);
  }

  /** Reads a page of each part in parallel, all up to the same head, and merges them. */
  public static CompletableFuture<EventsPage> read(
      ReadOptions options, CompletableFuture<Long> head, Reader reader) {
    return head.thenCompose(position -> {
      List<CompletableFuture<EventsPage>> parts = new ArrayList<>();
      for (ReadOptions part : parts(options)) {
        int index = parts.size();
        parts.add(
            reader.read(part, position).handle((page, error) -> pageOrThrow(page, error, index)));
      }
      return CompletableFuture.allOf(parts.toArray(new CompletableFuture<?>[0]))
          .thenApply(done ->
              merged(options, parts.stream().map(part -> part.join().events()).toList(), position));
    });
  }

  /** Returns a copy of the options for each part of the filter. */
  static List<ReadOptions> parts(ReadOptions options) {
    List<ReadOptions> parts = new ArrayList<>();
    for (Filter filter : WideFilters.parts(options.filter().orElseThrow())) {
      parts.add(
          new ReadOptions(
              options.source(),
              Optional.of(filter),
              options.fromPosition(),
              options.fromVersion(),
              options.backward(),
              options.limit(),
              options.consistency(),
              options.deadline(),
              options.tellMissing(),
              options.tellErasures()));
    }
    return parts;
  }

  private static EventsPage pageOrThrow(
      @Nullable EventsPage page, @Nullable Throwable error, int part) {
    if (error instanceof VarveException refused) {
      throw new CompletionException(WideFilters.refused(refused, part));
    }
    if (error != null) {
      throw new CompletionException(error);
    }
    return Objects.requireNonNull(page);
  }

  private static EventsPage merged(ReadOptions options, Collection<List<Event>> parts, long head) {
    Comparator<Long> order = Comparator.naturalOrder();
    TreeMap<Long, Event> byPosition = new TreeMap<>(options.backward() ? order.reversed() : order);
    parts.forEach(events -> events.forEach(event -> byPosition.put(event.position(), event)));
    return CollectedRead.page(
        options, byPosition.values().stream().limit(options.limit()).toList(), head);
  }
}
