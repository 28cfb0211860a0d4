package io.varve.client.internal;

import io.varve.client.Event;
import io.varve.client.Filter;
import io.varve.client.FilterItem;
import io.varve.client.ReadOptions;
import io.varve.client.VarveClient;
import io.varve.client.internal.json.FilterJson;
import io.varve.client.internal.text.Printable;
import io.varve.client.internal.text.Warnings;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns once of a filter that matches nothing, although the log has events of its reader's types.
 * The usual cause is a source prefix that the writers do not use. Thread-safe.
 */
public final class FilterCheck {
  private static final Logger LOG = LoggerFactory.getLogger(FilterCheck.class);
  private static final int MAX_TYPES = 64;
  private static final int MAX_RETRY_SECONDS = 60;

  private final VarveClient client;
  private final String reader;
  private final Filter filter;
  private final List<String> types;

  public FilterCheck(VarveClient client, String reader, Filter filter, Set<String> types) {
    this.client = client;
    this.reader = reader;
    this.filter = filter;
    this.types = types.stream().limit(MAX_TYPES).toList();
  }

  /** Checks in the background, until the log has an event of those types or the reader is done. */
  public void start(CompletableFuture<?> done) {
    if (!types.isEmpty()) {
      check(done, 1);
    }
  }

  /** A failed read ends the check: the token may not read that much, or events have expired. */
  private void check(CompletableFuture<?> done, int retrySeconds) {
    var _ =
        first(Filter.anyOf(FilterItem.builder().types(types).build()))
            .thenAccept(events -> {
              if (!events.isEmpty()) {
                compare(events.get(0));
              } else if (!done.isDone()) {
                CompletableFuture.delayedExecutor(retrySeconds, TimeUnit.SECONDS)
                    .execute(() -> check(done, Math.min(retrySeconds + 1, MAX_RETRY_SECONDS)));
              }
            });
  }

  private void compare(Event event) {
    var _ =
        first(filter)
            .thenAccept(matching -> {
              if (matching.isEmpty()) {
                Warnings.warn(
                    LOG,
                    "the filter of {} matches no event so far, although source '{}' has a {}. If that is a mistake, correct the filter, and rebuild the projection or rewind the group: {}",
                    reader,
                    Printable.line(event.source()),
                    event.type(),
                    FilterJson.text(filter));
              }
            });
  }

  private CompletableFuture<List<Event>> first(Filter matching) {
    return client.readAsync(ReadOptions.builder().filter(matching).limit(1).build());
  }
}
