package io.varve.statemachine.store;

import io.varve.statemachine.Gone;
import io.varve.statemachine.Lookup;
import io.varve.statemachine.StoredEvent;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The columns of one log. Cheap to create, holds no resources, and is thread-safe.
 *
 * <p>Sources, labels and origins are numbered per log, from 1.
 */
public final class LogColumns {
  private final LogStore store;
  private final int number;
  private final EventsColumn events;
  private final AppendsColumn appends;
  private final AppendIdsColumn appendIds;
  private final SourcesColumn sources;
  private final NamesColumn names;
  private final LatestColumn latest;
  private final OriginsColumn origins;
  private final ByOriginColumn byOrigin;
  private final MetaColumn meta;
  private final GoneColumn gone;
  private final MarksColumn marks;
  private final LandingsColumn landings;

  LogColumns(LogStore store, int number, Map<String, Family> families) {
    this.store = store;
    this.number = number;
    this.events = new EventsColumn(families.get(EventsColumn.NAME), number);
    this.appends = new AppendsColumn(families.get(AppendsColumn.NAME), number);
    this.appendIds = new AppendIdsColumn(families.get(NamesColumn.NAME), number);
    this.sources = new SourcesColumn(families.get(SourcesColumn.NAME), number);
    this.names = new NamesColumn(families.get(NamesColumn.NAME), number);
    this.latest = new LatestColumn(families.get(LatestColumn.NAME), number);
    this.origins = new OriginsColumn(families.get(OriginsColumn.NAME), number);
    this.byOrigin = new ByOriginColumn(families.get(ByOriginColumn.NAME), number);
    this.gone = new GoneColumn(families.get(MetaColumn.NAME), number);
    this.marks = new MarksColumn(families.get(MetaColumn.NAME), number);
    this.landings = new LandingsColumn(families.get(AppendsColumn.NAME), number);
    this.meta = new MetaColumn(families.get(MetaColumn.NAME), number);
  }

  LogStore store() {
    return store;
  }

  /** The log number; 0 for the default log. */
  int number() {
    return number;
  }

  /** Converts a list number of this log to the store-wide one. */
  long list(long own) {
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
  long idsForgottenUpTo(long head, long window) {
    long stretch = number == 0 ? 65_536 : AppendsColumn.STRETCH;
    return Math.max(0, head - window) / stretch * stretch;
  }

  /** Deletes all rows of the log. Its lists must have no tails. */
  void deleteAll(Batch batch) {
    for (Column column :
        List.of(
            events, appends, landings, appendIds, sources, names, latest, origins, byOrigin,
            meta)) {
      column.deleteAll(batch, column.range());
    }
    store.bySource().deleteAll(batch, KeyRange.lists(number));
    store.labels().deleteAll(batch, KeyRange.lists(number));
  }

  EventsColumn events() {
    return events;
  }

  AppendsColumn appends() {
    return appends;
  }

  AppendIdsColumn appendIds() {
    return appendIds;
  }

  SourcesColumn sources() {
    return sources;
  }

  NamesColumn names() {
    return names;
  }

  LatestColumn latest() {
    return latest;
  }

  OriginsColumn origins() {
    return origins;
  }

  ByOriginColumn byOrigin() {
    return byOrigin;
  }

  public MetaColumn meta() {
    return meta;
  }

  GoneColumn gone() {
    return gone;
  }

  MarksColumn marks() {
    return marks;
  }

  LandingsColumn landings() {
    return landings;
  }

  /** The current totals of erased and expired events. */
  Gone totals() {
    return gone.totals(store.listReads());
  }

  /** The event at a position, 1 to the head, unless it has expired. */
  Lookup event(long position) {
    byte[] record = events.find(position);
    if (record != null) {
      return StoredEvent.at(position, record);
    }
    // Outside a hole a missing record is an error, for which get() throws.
    return hole(position).isPresent() ? Lookup.Missing.EXPIRED : events.get(position);
  }

  /** The hole that a position is in. */
  Optional<Hole> hole(long position) {
    try (GoneColumn.Holes holes = gone.holes(store.listReads())) {
      return holes.holding(position);
    }
  }

  /** The landing at a position; empty if the event has expired and its append is forgotten. */
  Optional<Landing> landing(long position) {
    return event(position) instanceof StoredEvent event
        ? Optional.of(Landing.of(event))
        : landings.find(position, store.listReads());
  }
}
