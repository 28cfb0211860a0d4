package io.varve.statemachine.store.read;

import io.varve.statemachine.KeyedEventPage;
import io.varve.statemachine.SourcePage;
import io.varve.statemachine.SourcePage.ListedSource;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.store.LogColumns;
import io.varve.statemachine.store.VersionReads;
import io.varve.statemachine.store.column.LatestColumn;
import io.varve.statemachine.store.column.RemovalsColumn;
import io.varve.statemachine.store.column.SourcesColumn;
import io.varve.statemachine.store.index.Gap;
import io.varve.statemachine.store.rocksdb.Keys;
import io.varve.statemachine.store.rocksdb.PrefixScan;
import io.varve.statemachine.store.rocksdb.RowIterator;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The paged scans of {@link CommittedLog}: a source's keys, and sources by name. */
final class PagedScans {
  /** The maximum keys scanned per page, which bounds the work if many are tombstones. */
  private static final int MAX_KEYS = 10_000;

  /** Bounds the work for one page if few sources match. */
  private static final int MAX_MARKS_PER_ENTRY = 10;

  private PagedScans() {}

  /** Reads the newest event of each key after {@code afterKey}. */
  static KeyedEventPage latest(
      LogColumns log,
      String name,
      String keyPrefix,
      String afterKey,
      int maxEvents,
      long maxBytes) {
    long source = log.sources().number(name);
    if (source == 0) {
      return new KeyedEventPage(List.of(), Optional.empty());
    }
    List<StoredEvent> page = new ArrayList<>();
    long bytes = 0;
    int keys = 0;
    String lastKey = "";
    PrefixScan scan =
        new PrefixScan(log.latest().key(source, keyPrefix), log.latest().key(source, afterKey));
    try (RowIterator rows = log.latest().rows(log.store().listReads())) {
      for (scan.start(rows); scan.contains(rows); rows.next()) {
        if (keys == MAX_KEYS
            || page.size() == maxEvents
            || (!page.isEmpty() && bytes >= maxBytes)) {
          return new KeyedEventPage(page, Optional.of(lastKey));
        }
        keys++;
        lastKey = LatestColumn.key(rows.key());
        // The event may have been removed since its row was read.
        if (log.event(Keys.first(rows.value())) instanceof StoredEvent event
            && !event.isErased()
            && !event.tombstone()) {
          page.add(event);
          bytes += (long) event.data().size() + event.metadata().size();
        }
      }
    }
    return new KeyedEventPage(page, Optional.empty());
  }

  static SourcePage sources(LogColumns log, String prefix, String afterSource, int max, long head) {
    List<ListedSource> sources = new ArrayList<>();
    boolean more = false;
    PrefixScan scan = new PrefixScan(SourcesColumn.key(prefix), SourcesColumn.key(afterSource));
    try (RowIterator names = log.sources().rows(log.store().scanReads());
        VersionReads versions = new VersionReads(log)) {
      for (scan.start(names); !more && scan.contains(names); names.next()) {
        long number = Keys.first(names.value());
        long version = versions.version(number, head);
        if (version == 0) {
          continue; // The source was created after the head.
        }
        more = sources.size() == max;
        if (!more) {
          String source = SourcesColumn.source(names.key());
          sources.add(new ListedSource(source, version, versions.position(number, version)));
        }
      }
    }
    return new SourcePage(sources, more);
  }

  /**
   * Finds sources whose oldest events have expired. It scans the expiry marks, so sources without
   * expired events cost nothing.
   */
  static SourcePage expiredSources(
      LogColumns log, String prefix, String afterSource, long fromPosition, int limit, long head) {
    List<ListedSource> sources = new ArrayList<>();
    PrefixScan scan = RemovalsColumn.sourceMarks(prefix, afterSource);
    long marksLeft = (long) MAX_MARKS_PER_ENTRY * limit;
    try (RowIterator marks = log.gone().rows(log.store().listReads());
        VersionReads versions = new VersionReads(log)) {
      for (scan.start(marks);
          marksLeft > 0 && sources.size() < limit && scan.contains(marks);
          marks.next()) {
        // The caller resumes after the last source listed, so the scan's last one is always listed.
        boolean endsScan = --marksLeft == 0;
        if (!endsScan && Keys.first(marks.value()) < fromPosition) {
          continue;
        }
        String source = RemovalsColumn.markName(marks.key());
        long number = log.sources().number(source);
        if (endsScan || versions.gap(number, 1).map(Gap::lastPosition).orElse(0L) >= fromPosition) {
          // A source that is newer than the head has version 0 there.
          long version = Math.max(1, versions.version(number, head));
          sources.add(new ListedSource(source, version, versions.position(number, version)));
        }
      }
      return new SourcePage(sources, scan.contains(marks));
    }
  }
}
