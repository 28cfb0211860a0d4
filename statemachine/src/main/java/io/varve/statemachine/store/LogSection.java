package io.varve.statemachine.store;

import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.Stub;
import io.varve.statemachine.store.column.AppendsColumn;
import io.varve.statemachine.store.column.ByOriginColumn;
import io.varve.statemachine.store.column.ExpiredLocationsColumn;
import io.varve.statemachine.store.column.MetaColumn;
import io.varve.statemachine.store.column.NamesColumn;
import io.varve.statemachine.store.column.OriginName;
import io.varve.statemachine.store.column.OriginsColumn;
import io.varve.statemachine.store.index.ListColumn;
import io.varve.statemachine.store.rocksdb.Column;
import io.varve.statemachine.store.rocksdb.KeyRange;
import io.varve.statemachine.store.rocksdb.Keys;

/**
 * The key ranges that make up a log. Their order numbers the sections of an image, and never
 * changes.
 */
enum LogSection {
  EVENTS,
  APPENDS,
  LANDINGS,
  APPEND_IDS,
  SOURCES,
  NAMES,
  ORIGINS,
  META,
  LATEST,
  BY_ORIGIN,
  BY_SOURCE,
  LABELS;

  Column column(LogColumns log) {
    return switch (this) {
      case EVENTS -> log.events();
      case APPENDS -> log.appends();
      case LANDINGS -> log.locations();
      case APPEND_IDS -> log.appendIds();
      case SOURCES -> log.sources();
      case NAMES -> log.names();
      case ORIGINS -> log.origins();
      case META -> log.meta();
      case LATEST -> log.latest();
      case BY_ORIGIN -> log.byOrigin();
      case BY_SOURCE -> log.store().bySource();
      case LABELS -> log.store().labels();
    };
  }

  /** Whether its keys start with a list number, which includes the log's number. */
  boolean hasListKeys() {
    return compareTo(LATEST) >= 0;
  }

  KeyRange range(LogColumns log) {
    return hasListKeys() ? KeyRange.lists(log.number()) : column(log).range();
  }

  /** Whether a row of an image decodes, and stays within this range. May throw if it does not. */
  boolean isWellFormed(LogColumns log, byte[] key, byte[] value) {
    if (hasListKeys() && (Keys.first(key) < 1 || Keys.first(key) >= KeyRange.LISTS_PER_LOG)) {
      return false;
    }
    boolean isNumber = value.length == Long.BYTES && Keys.first(value) >= 0;
    boolean startsWithList =
        value.length >= Long.BYTES
            && Keys.first(value) >= 0
            && Keys.first(value) < KeyRange.LISTS_PER_LOG;
    return switch (this) {
      case EVENTS ->
          key.length == Long.BYTES && isWellFormed(StoredEvent.at(Keys.first(key), value));
      case APPENDS ->
          key.length == Long.BYTES
              && AppendsColumn.decode(key, value).stream().allMatch(append -> append.count() > 0);
      case LANDINGS -> key.length == Long.BYTES && !ExpiredLocationsColumn.decode(value).isEmpty();
      case APPEND_IDS -> key.length == 2 * Long.BYTES && isNumber;
      case SOURCES -> key.length > 0 && isNumber && startsWithList;
      case NAMES -> !NamesColumn.label(key).value().isEmpty() && isNumber && startsWithList;
      case ORIGINS ->
          startsWithList
              && (OriginsColumn.isCount(key)
                  ? isNumber
                  : !OriginName.of(key).client().isEmpty() && value.length == 2 * Long.BYTES);
      case META -> MetaColumn.isWellFormed(key, value, log.store().formatLevel());
      case LATEST -> isNumber;
      case BY_ORIGIN -> key.length == 2 * Long.BYTES && (isNumber || ByOriginColumn.isLost(value));
      case BY_SOURCE, LABELS ->
          key.length == 2 * Long.BYTES
              && ((ListColumn) column(log)).decode(key, value).begins() > 0;
    };
  }

  private static boolean isWellFormed(StoredEvent event) {
    return event.version() > 0 && (!event.hasStub() || Stub.of(event).notice() > 0);
  }
}
