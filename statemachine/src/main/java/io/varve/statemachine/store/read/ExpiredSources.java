package io.varve.statemachine.store.read;

import io.varve.statemachine.SourcePage;
import io.varve.statemachine.SourcePage.ListedSource;
import io.varve.statemachine.store.LogColumns;
import io.varve.statemachine.store.VersionReads;
import io.varve.statemachine.store.column.GoneColumn;
import io.varve.statemachine.store.index.Gap;
import io.varve.statemachine.store.rocksdb.Keys;
import io.varve.statemachine.store.rocksdb.PrefixScan;
import io.varve.statemachine.store.rocksdb.Rows;
import java.util.ArrayList;
import java.util.List;

/**
 * Finds sources whose oldest events have expired. It scans the expiry marks, so sources without
 * expired events cost nothing.
 */
final class ExpiredSources {

  /** Bounds the work for one page if few sources match. */
  private static final int MAX_MARKS_PER_ENTRY = 10;

  private ExpiredSources() {}

  static SourcePage page(LogColumns log, PrefixScan scan, long fromPosition, int limit, long head) {
    List<ListedSource> sources = new ArrayList<>();
    long marksLeft = (long) MAX_MARKS_PER_ENTRY * limit;
    try (Rows marks = log.gone().rows(log.store().listReads());
        VersionReads versions = new VersionReads(log)) {
      for (scan.start(marks);
          marksLeft > 0 && sources.size() < limit && scan.contains(marks);
          marks.next()) {
        // The caller resumes after the last source listed, so the scan's last one is always listed.
        boolean endsScan = --marksLeft == 0;
        if (!endsScan && Keys.first(marks.value()) < fromPosition) {
          continue;
        }
        String source = GoneColumn.markName(marks.key());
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
