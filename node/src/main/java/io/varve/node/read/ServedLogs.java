package io.varve.node.read;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.varve.node.wire.ErrorException;
import io.varve.node.wire.Errors;
import io.varve.sources.LogNames;
import io.varve.statemachine.CatalogEntry;
import io.varve.statemachine.LogCatalog;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;

/** Finds logs by name, and keeps those that were read recently. Thread-safe. */
final class ServedLogs {
  private static final int MAX_KEPT = 4_096;

  /** Valid until the {@linkplain LogCatalog#moveEpoch epoch} changes. */
  private record Kept(ServedLog log, long epoch) {}

  private final LogCatalog catalog;
  private final ServedLog defaultLog;
  private final Function<CatalogEntry, ServedLog> open;
  private final Cache<String, Kept> others =
      Caffeine.newBuilder()
          .executor(Runnable::run)
          .maximumSize(MAX_KEPT)
          .expireAfterAccess(Duration.ofMinutes(1))
          .build();

  ServedLogs(LogCatalog catalog, ServedLog defaultLog, Function<CatalogEntry, ServedLog> open) {
    this.catalog = catalog;
    this.defaultLog = defaultLog;
    this.open = open;
  }

  /** Throws if there is no such log. */
  ServedLog get(String name) {
    return inMemory(name).orElseGet(() -> load(name));
  }

  /** Like {@link #get}, but empty if that would read the store. */
  Optional<ServedLog> inMemory(String name) {
    return LogNames.isDefault(name)
        ? Optional.of(defaultLog)
        : Optional.ofNullable(others.getIfPresent(name))
            .filter(kept -> kept.epoch() == catalog.moveEpoch())
            .map(Kept::log);
  }

  private ServedLog load(String name) {
    long epoch = catalog.moveEpoch();
    ServedLog log =
        catalog.find(name).map(open).orElseThrow(() -> new ErrorException(Errors.noLog(name)));
    others.put(name, new Kept(log, epoch));
    return log;
  }
}
