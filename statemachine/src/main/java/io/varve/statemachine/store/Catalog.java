package io.varve.statemachine.store;

import io.varve.sources.LogNames;
import io.varve.statemachine.LogEntry;
import io.varve.statemachine.Logs;
import io.varve.statemachine.store.column.CatalogColumn;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The catalog of a store's non-default logs. Thread-safe. */
public final class Catalog {
  private final LogStore store;

  public Catalog(LogStore store) {
    this.store = store;
  }

  /** See {@link Logs#find}. */
  public Optional<LogEntry> find(String name) {
    return store.reading(() -> store.catalog().find(name));
  }

  /** See {@link Logs#list}. */
  public List<LogEntry> list(String prefix, String after, int most) {
    return store.reading(() -> store.catalog().list(prefix, after, most, store.scanReads()));
  }

  /** All non-default logs that are not dropped. */
  public List<LogEntry> all() {
    return list("", "", Integer.MAX_VALUE);
  }

  /** The columns of the default log, followed by those of {@link #all}. */
  public List<LogColumns> columns() {
    return Stream.concat(
            Stream.of(store.defaultLog()), all().stream().map(log -> store.log(log.number())))
        .toList();
  }

  /** See {@link Logs#count}. */
  public long count() {
    CatalogColumn.Counts counts = store.reading(store.catalog()::counts);
    int own = find(LogNames.GROUPS).isPresent() ? 1 : 0;
    return (long) counts.made() - counts.dropped() - own;
  }

  /** See {@link Logs#bytes}. */
  public long bytes(LogEntry log) {
    return store.reading(store.log(log.number()).events()::approximateBytes);
  }
}
