package io.varve.statemachine.store.read;

import com.google.protobuf.ByteString;
import io.varve.statemachine.LogReader.Direction;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;

/**
 * Keeps a store's unfinished prefix searches between cursors, so that the next page of a read does
 * not count and merge the sources again. Evicts the oldest. Thread-safe.
 */
public final class SuspendedSearches {
  private static final int MAX_SEARCHES = 256;
  private static final long MAX_BYTES = 16 << 20;

  /** What a search looks for. */
  record Query(int log, ByteString logIdentity, List<String> prefixes, Direction direction) {}

  private record Suspended(Query query, PrefixSearch search) {}

  private final Deque<Suspended> newestFirst = new ArrayDeque<>();
  private long bytes;

  /** Hands out the search that stopped near a position, or a new one. */
  synchronized PrefixSearch resume(Query query, long from) {
    for (Iterator<Suspended> all = newestFirst.iterator(); all.hasNext(); ) {
      Suspended one = all.next();
      if (one.search().continuesAt(from) && one.query().equals(query)) {
        all.remove();
        bytes -= one.search().memoryBytes();
        return one.search();
      }
    }
    return new PrefixSearch(query.prefixes(), query.direction());
  }

  /** Takes over a search, which its cursor must no longer use. */
  synchronized void suspend(Query query, PrefixSearch search) {
    if (search.isWorthKeeping()) {
      newestFirst.addFirst(new Suspended(query, search));
      bytes += search.memoryBytes();
    }
    while (newestFirst.size() > MAX_SEARCHES || bytes > MAX_BYTES) {
      bytes -= newestFirst.removeLast().search().memoryBytes();
    }
  }
}
