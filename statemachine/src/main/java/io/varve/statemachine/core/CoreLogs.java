package io.varve.statemachine.core;

import io.varve.sources.LogNames;
import io.varve.statemachine.CatalogEntry;
import io.varve.statemachine.LogCatalog;
import io.varve.statemachine.LogDroppedException;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.store.LogColumns;
import io.varve.statemachine.store.LogStore;
import io.varve.statemachine.store.column.CatalogColumn;
import io.varve.statemachine.store.column.LogSettings;
import io.varve.statemachine.store.read.CommittedLog;
import io.varve.statemachine.store.read.LogSizes;
import io.varve.statemachine.store.read.PublishedState;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/** Reads the non-default logs of a {@link StoreCore} directly from its store. */
final class CoreLogs implements LogCatalog {

  /** The number of entries in the change history. */
  private static final int REMEMBERED_ENTRIES = 64;

  private record Change(long index, Set<String> names) {}

  private final LogSizes sizes = new LogSizes();
  private final LogStore store;
  private final Supplier<PublishedState> published;

  // Guarded by this.
  private final Deque<Change> changes = new ArrayDeque<>();
  private long forgottenUpTo;

  CoreLogs(LogStore store, Supplier<PublishedState> published) {
    this.store = store;
    this.published = published;
    this.forgottenUpTo = published.get().appliedIndex();
  }

  /** Records the logs that an entry changed. Must be called before its index is published. */
  synchronized void changed(long index, Set<String> names) {
    changes.addLast(new Change(index, names));
    if (changes.size() > REMEMBERED_ENTRIES) {
      forgottenUpTo = changes.removeFirst().index();
    }
  }

  @Override
  public synchronized Optional<Set<String>> changedAfter(long index) {
    if (index < forgottenUpTo) {
      return Optional.empty();
    }
    Set<String> names = new HashSet<>();
    for (Change change : changes) {
      if (change.index() > index) {
        names.addAll(change.names());
      }
    }
    return Optional.of(names);
  }

  @Override
  public Optional<CatalogEntry> find(String name) {
    return store.reading(() -> store.catalog().find(name));
  }

  @Override
  public List<CatalogEntry> list(String prefix, String after, int max) {
    int limit = max == Integer.MAX_VALUE ? max : max + 1;
    return store
        .reading(() -> store.catalog().list(prefix, after, limit, store.scanReads()))
        .stream()
        .filter(log -> !LogNames.isSystem(log.name()))
        .limit(max)
        .toList();
  }

  @Override
  public long count() {
    CatalogColumn.Counts counts = store.reading(store.catalog()::counts);
    int system = find(LogNames.GROUPS).isPresent() ? 1 : 0;
    return (long) counts.made() - counts.dropped() - system;
  }

  @Override
  public long bytes(CatalogEntry log) {
    return store.reading(() -> sizes.bytes(store.log(log.number())));
  }

  @Override
  public LogReader reader(CatalogEntry entry) {
    LogColumns log = store.log(entry.number());
    Optional<LogSettings> settings = store.reading(log::settings);
    return new CommittedLog(
        log,
        () ->
            new PublishedState(
                store
                    .reading(log.meta()::findState)
                    .orElseThrow(() -> new LogDroppedException(entry.name())),
                settings,
                published.get().formatLevel()));
  }
}
