package io.varve.client.internal;

import io.varve.client.Event;
import io.varve.client.Filter;
import io.varve.client.FilterItem;
import io.varve.client.ReadOptions;
import io.varve.client.VarveClient;
import io.varve.client.json.FilterJson;
import io.varve.client.text.Printable;
import io.varve.client.text.Warnings;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns once of a filter that matches nothing, although the log has events of its reader's types.
 * The usual cause is a source prefix that the writers do not use. Not thread-safe.
 */
public final class FilterCheck {
  private static final Logger LOG = LoggerFactory.getLogger(FilterCheck.class);
  private static final int MAX_TYPES = 64;

  private final VarveClient client;
  private final String reader;
  private final Filter filter;
  private final List<String> types;

  /** Completes with whether the question is settled. */
  private CompletableFuture<Boolean> last;

  public FilterCheck(VarveClient client, String reader, Filter filter, Set<String> types) {
    this.client = client;
    this.reader = reader;
    this.filter = filter;
    this.types = types.stream().limit(MAX_TYPES).toList();
    this.last = CompletableFuture.completedFuture(types.isEmpty());
  }

  /** Checks in the background, until a call finds an event of those types. */
  public void run() {
    if (!last.getNow(true)) {
      last =
          first(Filter.anyOf(FilterItem.builder().types(types).build()))
              .thenCompose(
                  events ->
                      events.isEmpty()
                          ? CompletableFuture.completedFuture(false)
                          : compare(events.get(0)))
              // The token may not read that much, or events have expired.
              .exceptionally(unknown -> true);
    }
  }

  private CompletableFuture<Boolean> compare(Event event) {
    return first(filter)
        .thenApply(
            matching -> {
              if (matching.isEmpty()) {
                Warnings.warn(
                    LOG,
                    "the filter of {} matches no event so far, although source '{}' has a {}. Check its prefixes, types and tags: {}",
                    reader,
                    Printable.line(event.source()),
                    event.type(),
                    FilterJson.text(filter));
              }
              return true;
            });
  }

  private CompletableFuture<List<Event>> first(Filter matching) {
    return client.readAsync(ReadOptions.builder().filter(matching).limit(1).build());
  }
}
