package io.varve.statemachine.store.read;

import io.varve.statemachine.LatestPage;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.store.LogColumns;
import io.varve.statemachine.store.column.LatestColumn;
import io.varve.statemachine.store.rocksdb.Keys;
import io.varve.statemachine.store.rocksdb.PrefixScan;
import io.varve.statemachine.store.rocksdb.Rows;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Reads the newest events of one source's keys, page by page. */
final class LatestReads {

  /** The maximum keys scanned per page, which bounds the work if many are tombstones. */
  static final int MOST_KEYS = 10_000;

  private LatestReads() {}

  /** Reads the page that starts after {@code afterKey}. */
  static LatestPage page(
      LogColumns log,
      String name,
      String keyPrefix,
      String afterKey,
      int mostEvents,
      long mostBytes) {
    long source = log.sources().number(name);
    if (source == 0) {
      return new LatestPage(List.of(), Optional.empty());
    }
    List<StoredEvent> page = new ArrayList<>();
    long bytes = 0;
    int keys = 0;
    String lastKey = "";
    PrefixScan scan =
        new PrefixScan(log.latest().key(source, keyPrefix), log.latest().key(source, afterKey));
    try (Rows rows = log.latest().rows(log.store().listReads())) {
      for (scan.start(rows); scan.contains(rows); rows.next()) {
        if (keys == MOST_KEYS
            || page.size() == mostEvents
            || (!page.isEmpty() && bytes >= mostBytes)) {
          return new LatestPage(page, Optional.of(lastKey));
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
    return new LatestPage(page, Optional.empty());
  }
}
