package io.varve.client.internal.read;

import io.varve.client.Event;
import io.varve.client.EventsPage;
import io.varve.client.ReadConsistency;
import io.varve.client.ReadOptions;
import io.varve.client.internal.transport.Completions;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/** Collects a short read into a page. */
public final class CollectedRead implements Sink {

  private final Completions completions;
  private final ReadOptions options;
  private final List<Event> events = new ArrayList<>();
  private final CompletableFuture<EventsPage> future = new CompletableFuture<>();
  private long head;

  CollectedRead(Completions completions, ReadOptions options) {
    this.completions = completions;
    this.options = options;
  }

  CompletableFuture<EventsPage> future() {
    return future;
  }

  /** Sets the read's head; called before the read ends. */
  void head(long position) {
    head = position;
  }

  @Override
  public boolean take(ResponseItems chunk) {
    while (chunk.hasNext()) {
      events.add((Event) chunk.next());
    }
    return false;
  }

  @Override
  public void ended() {
    completions.complete(future, page(options, events, head));
  }

  /**
   * Builds a page and its continuation.
   *
   * @param events all matching events up to the head or the limit
   */
  public static EventsPage page(ReadOptions options, List<Event> events, long head) {
    return new EventsPage(events, head, next(options, events, head));
  }

  private static Optional<ReadOptions> next(ReadOptions options, List<Event> events, long head) {
    if (events.size() < options.limit()) {
      return Optional.empty();
    }
    Event last = events.get(events.size() - 1);
    boolean first = last.position() == 1 || (options.source().isPresent() && last.version() == 1);
    if (options.backward() ? first : last.position() >= head) {
      return Optional.empty();
    }
    int step = options.backward() ? -1 : 1;
    boolean bySource = options.source().isPresent();
    return Optional.of(
        new ReadOptions(
            options.source(),
            options.filter(),
            bySource ? OptionalLong.empty() : OptionalLong.of(last.position() + step),
            bySource ? OptionalLong.of(last.version() + step) : OptionalLong.empty(),
            options.backward(),
            options.limit(),
            ReadConsistency.atLeast(head), // keeps pages monotonic
            options.deadline(),
            options.tellMissing(),
            options.tellErasures()));
  }

  @Override
  public void failed(Throwable error) {
    completions.fail(future, error);
  }
}
