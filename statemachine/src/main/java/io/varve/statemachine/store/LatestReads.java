package io.varve.statemachine.store;

import io.varve.statemachine.LatestPage;
import io.varve.statemachine.StoredEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Reads the newest events of one source's keys, page by page. Not thread-safe. */
final class LatestReads {

  /** The maximum keys scanned per page, which bounds the work if many are tombstones. */
  static final int MOST_KEYS = 10_000;

  private final Rows rows;
  private final LogColumns log;
  private final long source;
  private final byte[] prefix;

  /**
   * Creates a reader for the keys that start with {@code keyPrefix}.
   *
   * @param rows a prefix iterator over {@code latest}
   * @param source the source's number
   */
  LatestReads(Rows rows, LogColumns log, long source, String keyPrefix) {
    this.rows = rows;
    this.log = log;
    this.source = source;
    this.prefix = log.latest().key(source, keyPrefix);
  }

  /** The page that begins after a key. */
  LatestPage page(String afterKey, int mostEvents, long mostBytes) {
    List<StoredEvent> page = new ArrayList<>();
    long bytes = 0;
    int keys = 0;
    String lastKey = "";
    PrefixScan scan = new PrefixScan(prefix, log.latest().key(source, afterKey));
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
    return new LatestPage(page, Optional.empty());
  }
}
