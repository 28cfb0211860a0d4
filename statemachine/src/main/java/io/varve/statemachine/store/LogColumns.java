package io.varve.statemachine.store;

import io.varve.statemachine.FieldIndexes;
import io.varve.statemachine.Lookup;
import io.varve.statemachine.RemovalTotals;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.store.column.AppendIdsColumn;
import io.varve.statemachine.store.column.AppendRow;
import io.varve.statemachine.store.column.AppendsColumn;
import io.varve.statemachine.store.column.ByOriginColumn;
import io.varve.statemachine.store.column.EventLocation;
import io.varve.statemachine.store.column.EventsColumn;
import io.varve.statemachine.store.column.ExpiredLocationsColumn;
import io.varve.statemachine.store.column.Hole;
import io.varve.statemachine.store.column.IndexesColumn;
import io.varve.statemachine.store.column.LatestColumn;
import io.varve.statemachine.store.column.LogSettings;
import io.varve.statemachine.store.column.MarksColumn;
import io.varve.statemachine.store.column.MetaColumn;
import io.varve.statemachine.store.column.NamesColumn;
import io.varve.statemachine.store.column.OriginsColumn;
import io.varve.statemachine.store.column.RemovalsColumn;
import io.varve.statemachine.store.column.SourcesColumn;
import io.varve.statemachine.store.column.StoreState;
import io.varve.statemachine.store.column.TimersColumn;
import io.varve.statemachine.store.rocksdb.Batch;
import io.varve.statemachine.store.rocksdb.Family;
import io.varve.statemachine.store.rocksdb.KeyRange;
import java.util.Map;
import java.util.Optional;

/**
 * The columns of one log. Cheap to create, holds no resources, and is thread-safe.
 *
 * <p>Sources, labels and origins are numbered per log, from 1.
 *
 * @param number the log number; 0 for the default log
 */
public record LogColumns(
    LogStore store,
    int number,
    EventsColumn events,
    AppendsColumn appends,
    AppendIdsColumn appendIds,
    SourcesColumn sources,
    NamesColumn names,
    LatestColumn latest,
    OriginsColumn origins,
    ByOriginColumn byOrigin,
    MetaColumn meta,
    RemovalsColumn gone,
    MarksColumn marks,
    ExpiredLocationsColumn locations,
    TimersColumn timers,
    IndexesColumn indexes) {

  LogColumns(LogStore store, int number, Map<String, Family> families) {
    this(
        store,
        number,
        new EventsColumn(families.get(EventsColumn.NAME), number),
        new AppendsColumn(families.get(AppendsColumn.NAME), number),
        new AppendIdsColumn(families.get(NamesColumn.NAME), number),
        new SourcesColumn(families.get(SourcesColumn.NAME), number),
        new NamesColumn(families.get(NamesColumn.NAME), number),
        new LatestColumn(families.get(LatestColumn.NAME), number),
        new OriginsColumn(families.get(OriginsColumn.NAME), number),
        new ByOriginColumn(families.get(ByOriginColumn.NAME), number),
        new MetaColumn(families.get(MetaColumn.NAME), number),
        new RemovalsColumn(families.get(MetaColumn.NAME), number),
        new MarksColumn(families.get(MetaColumn.NAME), number),
        new ExpiredLocationsColumn(families.get(AppendsColumn.NAME), number),
        new TimersColumn(families.get(MetaColumn.NAME), number),
        new IndexesColumn(families.get(MetaColumn.NAME), number));
  }

  /** Converts a list number of this log to the store-wide one. */
  public long list(long own) {
    return number * KeyRange.LISTS_PER_LOG + own;
  }

  public StoreState state() {
    return meta.state();
  }

  /** The log's settings; empty until it is founded. */
  public Optional<LogSettings> settings() {
    return meta.settings();
  }

  /**
   * The position up to which deduplication records are deleted at a given head. The default log
   * uses range deletes, and so large steps; other logs delete row by row, along with the ids.
   */
  public long idsForgottenUpTo(long head, long window) {
    long stretch = number == 0 ? 65_536 : AppendsColumn.STRETCH;
    return Math.max(0, head - window) / stretch * stretch;
  }

  /** The stored append that starts at {@code first}, if that is above {@code after}. */
  public Optional<AppendRow> appendAbove(long after, long first) {
    return first > after ? appends.find(first, store.listReads()) : Optional.empty();
  }

  /** Deletes all rows of the log. Its lists must have no tails. */
  public void deleteAll(Batch batch) {
    for (LogSection section : LogSection.values()) {
      section.column(this).deleteAll(batch, section.range(this));
    }
  }

  /** The current field indexes. */
  public FieldIndexes fieldIndexes() {
    return indexes.read(store.listReads());
  }

  /** The current totals of erased and expired events. */
  public RemovalTotals totals() {
    return gone.totals(store.listReads());
  }

  /** The event at a position, 1 to the head, unless it has expired. */
  public Lookup event(long position) {
    byte[] record = events.find(position);
    if (record != null) {
      return StoredEvent.at(position, record);
    }
    // Outside a hole a missing record is an error, for which get() throws.
    return hole(position).isPresent() ? Lookup.Missing.EXPIRED : events.get(position);
  }

  /** The hole that a position is in. */
  public Optional<Hole> hole(long position) {
    try (RemovalsColumn.Holes holes = gone.holes(store.listReads())) {
      return holes.holding(position);
    }
  }

  /**
   * The location of the event at a position; empty if the event has expired and its append is
   * forgotten.
   */
  public Optional<EventLocation> location(long position) {
    return event(position) instanceof StoredEvent event
        ? Optional.of(EventLocation.of(event))
        : locations.find(position, store.listReads());
  }
}
