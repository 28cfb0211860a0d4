package io.varve.statemachine.store.read;

import com.google.common.base.Suppliers;
import io.varve.proto.v1.FieldMatch;
import io.varve.proto.v1.Filter;
import io.varve.proto.v1.FilterItem;
import io.varve.proto.v1.IndexField;
import io.varve.sources.SystemSource;
import io.varve.sources.SystemType;
import io.varve.sources.TimerRecords;
import io.varve.statemachine.FieldIndex;
import io.varve.statemachine.FieldIndexes;
import io.varve.statemachine.store.LogColumns;
import io.varve.statemachine.store.column.ExpiryMark;
import io.varve.statemachine.store.column.ExpiryMark.Owner;
import io.varve.statemachine.store.column.RemovalsColumn;
import io.varve.statemachine.store.rocksdb.Keys;
import io.varve.statemachine.store.rocksdb.PrefixScan;
import io.varve.statemachine.store.rocksdb.RowIterator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.rocksdb.ReadOptions;

/**
 * Finds the newest expired position that a read may have selected, or 0, from a log's expiry marks.
 * Events of system sources and projections' leases count only for reads that name them, so that
 * their retention fails no other.
 *
 * <p>Apply stores the results of the public methods as floors, so they are part of the format.
 */
public final class ExpiryBounds {
  private static final List<String> BOOKKEEPING = List.of(SystemSource.PREFIX, SystemSource.LEASES);

  private static final List<String> NOT_INDEXED =
      List.of(TimerRecords.SOURCES, SystemSource.TOKENS.source(), SystemSource.LEASES);

  /** With more sources, the marks of event types give a coarser bound. */
  private static final int MAX_SOURCES = 1_000;

  private static final String NOTICE = SystemType.NOTICE.type();

  private final RemovalsColumn marks;
  private final Supplier<FieldIndexes> indexes;
  private final ReadOptions reads;
  private final long ofLog;

  /** Negative until it is needed. */
  private long ofApplication = -1;

  public ExpiryBounds(LogColumns log, ReadOptions reads) {
    this.marks = log.gone();
    this.indexes = Suppliers.memoize(() -> log.indexes().read(reads));
    this.reads = reads;
    this.ofLog = marks.totals(reads).newestExpired();
  }

  public long ofApplication() {
    if (ofApplication < 0) {
      ofApplication = ofSources("", BOOKKEEPING).orElseGet(this::ofTypes);
    }
    return ofApplication;
  }

  public long ofSystem() {
    return BOOKKEEPING.stream().mapToLong(this::under).max().orElseThrow();
  }

  public long ofIndex(FieldIndex index) {
    long mark = marks.findMark(ExpiryMark.index(index), reads).orElse(ofLog);
    return mark == 0 ? 0 : Math.min(mark, ofTypesOf(index));
  }

  private long ofTypesOf(FieldIndex index) {
    List<IndexField> fields = index.definition().getFieldsList();
    return fields.stream().anyMatch(field -> field.getTypesCount() == 0)
        ? ofSources("", NOT_INDEXED).orElseGet(this::ofTypes)
        : fields.stream()
            .flatMap(field -> field.getTypesList().stream())
            .mapToLong(type -> marks.mark(ExpiryMark.eventType(type), reads))
            .max()
            .orElse(0);
  }

  long under(String prefix) {
    boolean hasTimers = TimerRecords.areIn(prefix) || TimerRecords.SOURCES.startsWith(prefix);
    return ofSources(prefix, List.of()).orElseGet(() -> hasTimers ? ofLog : ofTypes());
  }

  /** The bound of a filter's items, for a read that is restricted to these prefixes, if any. */
  long of(Filter filter, List<String> prefixes) {
    if (ofLog == 0) {
      return 0;
    }
    boolean underBookkeeping = prefixes.stream().anyMatch(SystemSource::isBookkeeping);
    return filter.getAnyOfList().stream()
        .mapToLong(
            item -> of(item, underBookkeeping || SystemSource.isBookkeeping(item.getSource())))
        .max()
        .orElse(ofLog);
  }

  private long of(FilterItem item, boolean namesBookkeeping) {
    boolean hasReservedTag = item.getTagsList().stream().anyMatch(SystemSource::isReserved);
    boolean namesKind =
        item.getTypesCount() > 0 || item.getFieldsCount() > 0 || !item.getSourceType().isEmpty();
    long bound = ofLabels(item, Owner.APPLICATION);
    if (namesBookkeeping || (item.getSource().isEmpty() && (namesKind || hasReservedTag))) {
      bound = Math.max(bound, ofLabels(item, Owner.SYSTEM));
    }
    for (FieldMatch field : item.getFieldsList()) {
      bound =
          Math.min(bound, indexes.get().find(field.getIndex()).map(this::ofIndex).orElse(ofLog));
    }
    if (!item.getSource().isEmpty()) {
      bound = Math.min(bound, marks.mark(ExpiryMark.source(item.getSource()), reads));
    }
    if (!item.getSourceType().isEmpty()) {
      bound = Math.min(bound, marks.mark(ExpiryMark.sourceType(item.getSourceType()), reads));
    }
    if (item.getTypesCount() > 0) {
      return Math.min(
          bound,
          item.getTypesList().stream()
              .mapToLong(type ->
                  type.equals(NOTICE)
                      ? ofNotices(item, namesBookkeeping)
                      : marks.mark(ExpiryMark.eventType(type), reads))
              .max()
              .orElseThrow());
    }
    if (bound == 0 || namesBookkeeping || namesKind || !item.getSource().isEmpty()) {
      return bound;
    }
    // Intents and verdicts have their user's tag.
    return Math.min(
        bound,
        hasReservedTag
            ? ofSources("", List.of(TimerRecords.SOURCES, SystemSource.LEASES))
                .orElseGet(this::ofTypes)
            : ofApplication());
  }

  /** The bound of an item's tags and stream labels, among one owner's events. */
  private long ofLabels(FilterItem item, Owner owner) {
    long bound = ofLog;
    for (ExpiryMark mark :
        owner.labels(item.getStreamType(), item.getStreamId(), item.getTagsList())) {
      bound = Math.min(bound, marks.mark(mark, reads));
    }
    return bound == ofLog
        ? bound
        : Math.max(bound, marks.findMark(owner.floor(), reads).orElse(ofLog));
  }

  /**
   * Notices in system sources raise their type's mark only below level 7. Such a mark may have
   * replaced that of an application's notice, whose only other trace is its source's mark.
   */
  private long ofNotices(FilterItem item, boolean namesBookkeeping) {
    if (namesBookkeeping) {
      return ofLog;
    }
    long mark = marks.mark(ExpiryMark.eventType(NOTICE), reads);
    return mark == 0 || !item.getSource().isEmpty() ? mark : Math.min(mark, ofApplication());
  }

  /** Empty if there are too many sources. */
  private OptionalLong ofSources(String prefix, List<String> excluded) {
    PrefixScan scan = RemovalsColumn.sourceMarks(prefix, "");
    long newest = 0;
    int sources = 0;
    try (RowIterator rows = marks.rows(reads)) {
      for (scan.start(rows); scan.contains(rows) && newest < ofLog; ) {
        Optional<String> skipped =
            excluded.stream().filter(RemovalsColumn.markName(rows.key())::startsWith).findAny();
        if (skipped.isPresent()) {
          byte[] end = RemovalsColumn.markKey(ExpiryMark.source(skipped.get()));
          end[end.length - 1]++;
          rows.seek(end);
        } else if (++sources > MAX_SOURCES) {
          return OptionalLong.empty();
        } else {
          newest = Math.max(newest, Keys.first(rows.value()));
          rows.next();
        }
      }
    }
    return OptionalLong.of(newest);
  }

  /** Covers all but timer records, and stubs, whose notices follow them. */
  private long ofTypes() {
    byte[] first = RemovalsColumn.markKey(ExpiryMark.eventType(""));
    PrefixScan scan = new PrefixScan(first, first);
    long newest = 0;
    try (RowIterator rows = marks.rows(reads)) {
      for (scan.start(rows); scan.contains(rows); rows.next()) {
        if (!TimerRecords.TYPES.contains(RemovalsColumn.markName(rows.key()))) {
          newest = Math.max(newest, Keys.first(rows.value()));
        }
      }
    }
    return newest;
  }
}
