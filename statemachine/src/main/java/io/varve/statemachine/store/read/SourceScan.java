package io.varve.statemachine.store.read;

import io.varve.statemachine.store.LogColumns;
import io.varve.statemachine.store.StoreView;
import io.varve.statemachine.store.column.SourcesColumn;
import io.varve.statemachine.store.rocksdb.PrefixScan;
import io.varve.statemachine.store.rocksdb.RowIterator;
import java.util.List;
import java.util.function.Consumer;

/** Visits the sources under some prefixes in batches, which may use different views. */
final class SourceScan {
  private static final byte[] START = {};

  private final List<String> prefixes;
  private int prefix;
  private byte[] after = START;
  private long visited;

  SourceScan(List<String> prefixes) {
    this.prefixes = prefixes;
  }

  long visited() {
    return visited;
  }

  boolean isFinished() {
    return prefix == prefixes.size();
  }

  /** Calls {@code action} with the iterator on each of the next {@code max} sources' rows. */
  void visit(LogColumns log, StoreView view, int max, Consumer<RowIterator> action) {
    int left = max;
    try (RowIterator rows = log.sources().rows(view.reads())) {
      for (; !isFinished(); prefix++, after = START) {
        PrefixScan scan = new PrefixScan(SourcesColumn.key(prefixes.get(prefix)), after);
        for (scan.start(rows); scan.contains(rows); rows.next()) {
          if (left-- == 0) {
            return;
          }
          action.accept(rows);
          after = rows.key();
          visited++;
        }
      }
    }
  }
}
