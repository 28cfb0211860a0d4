package io.varve.statemachine.core;

import io.varve.proto.v1.Reaction;
import io.varve.sources.LogNames;
import io.varve.statemachine.AppendOutcome;
import io.varve.statemachine.CatalogEntry;
import io.varve.statemachine.LogCatalog;
import io.varve.statemachine.StoreOptions;
import io.varve.statemachine.command.AppendBytes;
import io.varve.statemachine.command.PlainAppend;
import io.varve.statemachine.dedup.IdsInStore;
import io.varve.statemachine.store.write.StagedLog;
import io.varve.statemachine.store.write.StagedStore;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * An LRU cache of the writer's state of each log, with one memory limit. The default log is never
 * evicted. Writer thread only.
 */
final class ActiveLogCache {

  /** The fixed memory cost of a log, in units of one cached origin. */
  private static final int BASE_WEIGHT = 16;

  /** Scales the limit with the name cache: 8,192 logs for 128 MiB. */
  private static final int NAME_CACHE_BYTES_PER_WEIGHT = 1_024;

  /** Compiled index definitions take many times their encoded size. */
  private static final int INDEX_BYTES_PER_WEIGHT = 32;

  private static final class ActiveLog {
    private final LogCore core;
    private int weight;

    ActiveLog(LogCore core) {
      this.core = core;
    }
  }

  private final StagedStore staged;
  private final LogCore defaultLog;
  private final LogCatalog catalog;
  private final PlainAppend plain;
  private final Predicate<Reaction> isCauseErased;
  private final long maxWeight;
  private final Map<String, ActiveLog> active = new LinkedHashMap<>(16, 0.75f, true);

  /** The cached logs that the current entry has used. Every entry uses the default log. */
  private Map<String, ActiveLog> used = new HashMap<>();

  private long weight;

  ActiveLogCache(
      StagedStore staged,
      LogCore defaultLog,
      LogCatalog catalog,
      PlainAppend plain,
      StoreOptions options,
      Predicate<Reaction> isCauseErased) {
    this.isCauseErased = isCauseErased;
    this.staged = staged;
    this.defaultLog = defaultLog;
    this.catalog = catalog;
    this.plain = plain;
    this.maxWeight = options.nameCacheBytes() / NAME_CACHE_BYTES_PER_WEIGHT;
  }

  /** Decides an append to a log. */
  AppendOutcome decide(String name, AppendBytes append, long recordedMicros) {
    LogCore log = use(name);
    if (log != null) {
      return log.decide(append, recordedMicros);
    }
    return isMoving(name)
        ? new AppendOutcome.Refused(AppendOutcome.Refusal.LOG_MOVING, "log", LogNames.sealed(name))
        : new AppendOutcome.Refused(
            AppendOutcome.Refusal.LOG_NOT_FOUND, "log", LogNames.notFound(name));
  }

  /** Whether a move keeps a log from taking changes. */
  boolean isMoving(String name) {
    return catalog.find(name).filter(CatalogEntry::isMoving).isPresent();
  }

  /** Loads a log for the current entry; null unless it is open. */
  @Nullable LogCore use(String name) {
    if (LogNames.isDefault(name)) {
      return defaultLog;
    }
    ActiveLog log = active.computeIfAbsent(name, this::wake);
    if (log == null) {
      return null;
    }
    if (used.put(name, log) == null) {
      staged.use(log.core.staged());
    }
    return log.core;
  }

  private @Nullable ActiveLog wake(String name) {
    return catalog
        .find(name)
        .filter(CatalogEntry::isOpen)
        .map(staged::wake)
        .map(log -> new ActiveLog(new LogCore(log, new IdsInStore(log), plain, isCauseErased)))
        .orElse(null);
  }

  void evict(String name) {
    ActiveLog gone = active.remove(name);
    weight -= gone == null ? 0 : gone.weight;
  }

  /** The names of the matching logs that the current entry has used, in a new list. */
  List<String> usedLogs(Predicate<StagedLog> filter) {
    List<String> names = new ArrayList<>();
    if (filter.test(defaultLog.staged())) {
      names.add(LogNames.DEFAULT);
    }
    used.forEach((name, log) -> {
      if (filter.test(log.core.staged())) {
        names.add(name);
      }
    });
    return names;
  }

  /** Called after the entry is written. Evicts logs, and returns the names of those it used. */
  Set<String> published() {
    if (used.isEmpty()) {
      return Set.of();
    }
    for (ActiveLog log : used.values()) {
      log.core.published();
      weight -= log.weight;
      log.weight =
          BASE_WEIGHT
              + log.core.staged().cachedOrigins()
              + log.core.staged().indexes().stored().getSerializedSize() / INDEX_BYTES_PER_WEIGHT;
      weight += log.weight;
    }
    for (Iterator<ActiveLog> eldest = active.values().iterator();
        weight > maxWeight;
        eldest.remove()) {
      weight -= eldest.next().weight;
    }
    Set<String> names = Set.copyOf(used.keySet());
    used = new HashMap<>();
    return names;
  }
}
