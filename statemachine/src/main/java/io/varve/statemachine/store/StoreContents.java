package io.varve.statemachine.store;

import com.google.protobuf.ByteString;
import io.varve.statemachine.CatalogEntry;
import io.varve.statemachine.FieldIndexes;
import io.varve.statemachine.RemovalTotals;
import io.varve.statemachine.StoreException;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.TimerSlot;
import io.varve.statemachine.TimerState;
import io.varve.statemachine.scrub.FileChecksum;
import io.varve.statemachine.store.column.AppendRow;
import io.varve.statemachine.store.column.AppendsColumn;
import io.varve.statemachine.store.column.ByOriginColumn;
import io.varve.statemachine.store.column.EventsColumn;
import io.varve.statemachine.store.column.Hole;
import io.varve.statemachine.store.column.IndexCounts;
import io.varve.statemachine.store.column.Label;
import io.varve.statemachine.store.column.LatestColumn;
import io.varve.statemachine.store.column.LogSettings;
import io.varve.statemachine.store.column.MetaColumn;
import io.varve.statemachine.store.column.NamesColumn;
import io.varve.statemachine.store.column.OriginName;
import io.varve.statemachine.store.column.OriginsColumn;
import io.varve.statemachine.store.column.RemovalsColumn;
import io.varve.statemachine.store.column.SourcesColumn;
import io.varve.statemachine.store.column.StoreState;
import io.varve.statemachine.store.index.BySourceColumn;
import io.varve.statemachine.store.index.Gap;
import io.varve.statemachine.store.index.LabelsColumn;
import io.varve.statemachine.store.index.ListBlock;
import io.varve.statemachine.store.index.ListColumn;
import io.varve.statemachine.store.rocksdb.Column;
import io.varve.statemachine.store.rocksdb.KeyRange;
import io.varve.statemachine.store.rocksdb.Keys;
import io.varve.statemachine.store.rocksdb.RowIterator;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Raw access to a store's rows, for audits, which must not trust the code that maintains them.
 * Opens a checkpoint or a stopped node's store read-only. Lists include their tails, recovered as a
 * node would. Not thread-safe.
 *
 * <p>Rows that cannot be decoded are reported to a callback and skipped. A RocksDB read error
 * throws {@link StoreException}.
 */
public final class StoreContents implements AutoCloseable {

  /** The number of positions between the chain hashes stored in {@code meta}. */
  public static final int CHAIN_INTERVAL = MetaColumn.CHAIN_INTERVAL;

  private final LogColumns log;
  private final Consumer<String> malformed;

  private final boolean ownsStore;

  /** The index tails of all logs by list number, shared by all views. Empty until recovered. */
  private final Map<ListColumn, NavigableMap<Long, ListBlock>> allTails;

  private @Nullable RowIterator events;

  // The iterator is on the first event at or after the position last asked for.
  private long asked = Long.MAX_VALUE;
  private long reached;

  private @Nullable Lists lists;
  private @Nullable StoredIds ids;

  private record Lists(VersionReads versions, LabelReads labels) {}

  private StoreContents(
      LogColumns log,
      Consumer<String> malformed,
      boolean ownsStore,
      Map<ListColumn, NavigableMap<Long, ListBlock>> allTails) {
    this.ownsStore = ownsStore;
    this.allTails = allTails;
    this.log = log;
    this.malformed = malformed;
  }

  /**
   * Opens the store in a directory.
   *
   * @param malformed receives the column family, key and error of each undecodable row
   * @throws StoreException if the store is missing, unreadable or of an unknown format
   */
  public static StoreContents open(Path directory, Consumer<String> malformed) {
    return new StoreContents(
        LogStore.openReadOnly(directory).defaultLog(), malformed, true, new HashMap<>());
  }

  /** The non-default logs. */
  public List<CatalogEntry> otherLogs() {
    return log.store().otherLogs();
  }

  /** Reports rows that belong to no log as malformed. */
  public void findStrayRows() {
    StrayRows.find(
        log.store(),
        (family, key) ->
            malformed.accept(named(family, key) + ": malformed: it belongs to no log"));
  }

  /** Opens the contents of a non-default log. Close them before this object. */
  public StoreContents of(CatalogEntry other) {
    return new StoreContents(log.store().log(other.number()), malformed, false, allTails);
  }

  /** Opens a view that skips malformed rows without reporting them. Close it before this object. */
  public StoreContents quiet() {
    return new StoreContents(log, row -> {}, false, allTails);
  }

  /** The position in the row of an append's id; empty if it needs none, as in the default log. */
  public OptionalLong storedFirstPosition(AppendRow append) {
    if (ids == null) {
      ids = new StoredIds(log);
    }
    return log.number() == 0 || !ids.hasRow(append)
        ? OptionalLong.empty()
        : OptionalLong.of(log.appendIds().find(append.idHigh(), append.idLow()));
  }

  public StoreState state() {
    return log.state();
  }

  /** The store's format level. */
  public int format() {
    return log.store().formatLevel();
  }

  /** The SST files that have a recorded whole-file checksum. */
  public List<FileChecksum> tables() {
    return log.store().files().stream()
        .filter(FileChecksum.class::isInstance)
        .map(FileChecksum.class::cast)
        .toList();
  }

  /** The log's settings; empty until it is founded. */
  public Optional<LogSettings> settings() {
    return log.settings();
  }

  // ---- All rows

  /** {@code events}, in log order. */
  public void forEachEvent(Consumer<EventRow> action) {
    forEach(
        EventsColumn.NAME,
        log.events(),
        (key, value) -> EventRow.of(EventsColumn.position(exactly(Long.BYTES, key)), value),
        action);
  }

  /** {@code appends}, in log order. Rows well outside the deduplication window are deleted. */
  public void forEachAppend(Consumer<AppendRow> action) {
    forEach(
        AppendsColumn.NAME,
        log.appends(),
        (key, value) -> AppendsColumn.decode(exactly(Long.BYTES, key), value),
        rows -> rows.forEach(action));
  }

  /** {@code sources}, by name. */
  public void forEachSource(Consumer<SourceRow> action) {
    forEach(
        SourcesColumn.NAME,
        log.sources(),
        (key, value) -> new SourceRow(SourcesColumn.source(key), number(value)),
        action);
  }

  /** {@code by_source}, by source number and version; a gap with its source's number. */
  public void forEachVersion(Consumer<VersionRow> action, BiConsumer<Long, Gap> gaps) {
    forEachBlock(
        BySourceColumn.NAME,
        log.store().bySource(),
        (source, block) -> {
          Gap gap = block.gap();
          if (gap != null) {
            gaps.accept(source, gap);
            return;
          }
          for (int i = 0; i < block.size(); i++) {
            action.accept(new VersionRow(source, block.start() + i, block.get(i)));
          }
        });
  }

  /** {@code names}, by kind and value. */
  public void forEachLabel(Consumer<LabelRow> action) {
    forEach(
        NamesColumn.NAME,
        log.names(),
        (key, value) -> new LabelRow(NamesColumn.label(key), number(value)),
        action);
  }

  /** {@code labels}, by label number and position. */
  public void forEachPosting(Consumer<PostingRow> action) {
    forEachBlock(
        LabelsColumn.NAME,
        log.store().labels(),
        (label, block) -> {
          for (int i = 0; i < block.size(); i++) {
            action.accept(new PostingRow(label, block.get(i)));
          }
        });
  }

  /** {@code latest}, by source number and key. */
  public void forEachLatest(Consumer<LatestRow> action) {
    forEach(
        LatestColumn.NAME,
        log.latest(),
        (key, value) ->
            new LatestRow(LatestColumn.source(key), LatestColumn.key(key), number(value)),
        action);
  }

  /** {@code origins}, by client and buffer; without the row that counts them. */
  public void forEachOrigin(Consumer<OriginRow> action) {
    forEach(
        OriginsColumn.NAME,
        log.origins(),
        (key, value) -> {
          if (OriginsColumn.isCount(key)) {
            number(value);
            return Optional.<OriginRow>empty();
          }
          OriginsColumn.Value kept = OriginsColumn.decode(exactly(2 * Long.BYTES, value));
          OriginName name = OriginName.of(key);
          return Optional.of(
              new OriginRow(name.client(), name.buffer(), kept.number(), kept.last()));
        },
        row -> row.ifPresent(action));
  }

  /** {@code by_origin}, by origin number and sequence number. */
  public void forEachSequence(Consumer<SequenceRow> action) {
    forEach(
        ByOriginColumn.NAME,
        log.byOrigin(),
        (key, value) ->
            new SequenceRow(
                ByOriginColumn.origin(exactly(2 * Long.BYTES, key)),
                Keys.second(key),
                ByOriginColumn.isLost(value) ? 0 : number(value)),
        action);
  }

  /**
   * Describes each unexpected row of {@code meta}.
   *
   * @param head the newest position, above which no chain hash is expected
   */
  public void forEachStray(long head, Consumer<String> action) {
    log.meta()
        .forEach(
            log.store().wholeReads(),
            (key, value) -> {
              if (!MetaColumn.isExpected(key, head)) {
                action.accept(named(MetaColumn.NAME, key) + ": extra");
              }
            });
  }

  /** The rows of the timer index, in order. */
  public void forEachTimer(Consumer<TimerSlot> action) {
    TimerSlot _ =
        log.timers()
            .scan(
                TimerSlot.FIRST,
                log.store().wholeReads(),
                slot -> {
                  action.accept(slot);
                  return true;
                });
  }

  /** The stored state of the timers; empty if the log has had none. */
  public Optional<TimerState> timerState() {
    return log.timers().state();
  }

  public FieldIndexes indexes() {
    return log.fieldIndexes();
  }

  public IndexCounts indexCounts() {
    return log.indexes().counts(log.store().listReads());
  }

  // ---- One row

  /** The event record at a position, if there is one that can be decoded. */
  public Optional<EventRow> event(long position) {
    return decode(position, log.events().find(position));
  }

  /** Like {@link #event}, but by a scan: for ascending positions. */
  public Optional<EventRow> nextEvent(long position) {
    if (events == null) {
      events = log.events().rows(log.store().scanReads());
    }
    if (position < asked) {
      events.seek(EventsColumn.key(Math.max(0, position)));
      reached = positionOf(events);
    }
    asked = position;
    // A seek for each expired position would pass the same tombstones again and again.
    while (reached < position) {
      events.next();
      reached = positionOf(events);
    }
    return reached == position && reached != Long.MAX_VALUE
        ? decode(position, events.value())
        : Optional.empty();
  }

  private static long positionOf(RowIterator events) {
    if (!events.isValid()) {
      return Long.MAX_VALUE;
    }
    byte[] key = events.key();
    return key.length == Long.BYTES ? EventsColumn.position(key) : 0;
  }

  private static Optional<EventRow> decode(long position, byte @Nullable [] record) {
    try {
      return record == null ? Optional.empty() : Optional.of(EventRow.of(position, record));
    } catch (StoreException e) {
      return Optional.empty(); // forEachEvent reports it.
    }
  }

  /** A source's number; 0 if it has none. */
  public long sourceNumber(String source) {
    return log.sources().number(source);
  }

  /** A label's number; 0 if it has none. */
  public long labelNumber(Label label) {
    return log.names().number(label);
  }

  /** The position of a source's version; 0 if there is no such version. */
  public long position(long source, long version) {
    return lists().versions().find(source, version);
  }

  /** Whether a label's list contains a position. */
  public boolean isListed(long label, long position) {
    return lists().labels().floor(label, position) == position;
  }

  /** The position of a source's newest event with a key; 0 if none is stored. */
  public long latest(long source, String key) {
    return log.latest().find(source, key);
  }

  /** The stored count of origins. */
  public long originCount() {
    return log.origins().count();
  }

  /** An origin's number; 0 if it has none. */
  public long originNumber(OriginName name) {
    return log.origins().find(name).number();
  }

  /** The position stored for an origin's sequence number, if any. */
  public Optional<Long> sequence(long origin, long sequence) {
    return log.byOrigin().contains(origin, sequence)
        ? Optional.of(log.byOrigin().position(origin, sequence))
        : Optional.empty();
  }

  /** The totals of erased and expired events stored in {@code meta}. */
  public RemovalTotals gone() {
    return log.totals();
  }

  /** The first hole that begins after a position. */
  public Optional<Hole> holeAfter(long position) {
    try (RemovalsColumn.Holes holes = log.gone().holes(log.store().scanReads())) {
      return holes.after(position);
    }
  }

  /** The chain hash stored at a position, if any. */
  public Optional<ByteString> chainHash(long position) {
    return log.meta().chainHash(position);
  }

  @Override
  public void close() {
    if (lists != null) {
      lists.versions().close();
      lists.labels().close();
    }
    if (events != null) {
      events.close();
    }
    if (ownsStore) {
      log.store().close();
    }
  }

  private <T> void forEach(
      String name, Column column, BiFunction<byte[], byte[], T> decoder, Consumer<T> action) {
    column.forEach(
        column instanceof ListColumn ? KeyRange.lists(log.number()) : column.range(),
        log.store().wholeReads(),
        (key, value) -> {
          T row;
          try {
            row = decoder.apply(key, value);
          } catch (StoreException | IllegalArgumentException | IndexOutOfBoundsException e) {
            malformed.accept(named(name, key) + ": malformed: " + e.getMessage());
            return;
          }
          action.accept(row);
        });
  }

  private Lists lists() {
    if (lists == null) {
      recoverTails();
      lists = new Lists(new VersionReads(log), new LabelReads(log));
    }
    return lists;
  }

  private void recoverTails() {
    if (allTails.isEmpty()) {
      allTails.put(log.store().bySource(), new TreeMap<>());
      allTails.put(log.store().labels(), new TreeMap<>());
      try {
        ListTails.recover(log.store());
      } finally {
        allTails.forEach((column, tails) -> column.tails().forEach(tails::put));
      }
    }
  }

  /** Visits the blocks of all lists in order: of each list its rows, then its tail. */
  private void forEachBlock(String name, ListColumn column, BiConsumer<Long, ListBlock> action) {
    recoverTails();
    SortedMap<Long, ListBlock> tails = new TreeMap<>();
    Objects.requireNonNull(allTails.get(column))
        .subMap(log.list(0), true, log.list(KeyRange.LISTS_PER_LOG - 1), true)
        .forEach((list, tail) -> tails.put(list - log.list(0), tail));
    forEach(
        name,
        column,
        (key, value) ->
            Map.entry(
                Keys.first(exactly(2 * Long.BYTES, key)) - log.list(0), column.decode(key, value)),
        row -> {
          SortedMap<Long, ListBlock> before = tails.headMap(row.getKey());
          before.forEach(action);
          before.clear();
          action.accept(row.getKey(), row.getValue());
        });
    tails.forEach(action);
  }

  private static String named(String column, byte[] key) {
    return column + " 0x" + HexFormat.of().formatHex(key);
  }

  private static long number(byte[] value) {
    return Keys.first(exactly(Long.BYTES, value));
  }

  private static byte[] exactly(int length, byte[] bytes) {
    if (bytes.length != length) {
      throw new StoreException(bytes.length + " bytes, not " + length);
    }
    return bytes;
  }

  /** A decoded event record, with the position in its key. */
  public record EventRow(long position, StoredEvent event) {

    private static EventRow of(long position, byte[] record) {
      return new EventRow(position, StoredEvent.of(record));
    }
  }

  /** A source's name and number. */
  public record SourceRow(String source, long number) {}

  /** The position of one version of a source, which is given by number. */
  public record VersionRow(long source, long version, long position) {}

  /** A label and its number. */
  public record LabelRow(Label label, long number) {}

  /** One position in the list of a label, which is given by number. */
  public record PostingRow(long label, long position) {}

  /** The position of a key's newest event in a source, which is given by number. */
  public record LatestRow(long source, String key, long position) {}

  /** An origin's ids, its number, and the last sequence number that committed. */
  public record OriginRow(String client, String buffer, long number, long last) {}

  /** The position of an origin's sequence number; 0 for a void. */
  public record SequenceRow(long origin, long sequence, long position) {}
}
