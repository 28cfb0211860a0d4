package io.varve.client.internal.read;

import io.varve.client.ConcurrencyScope;
import io.varve.client.Filter;
import io.varve.client.internal.util.LruMap;
import java.util.Map;

/**
 * Caches, per filter, a position range known to have no match, so that later appends under the same
 * concurrency scope avoid another rejection and scan. Valid for one log history. Thread-safe.
 */
public final class ScopeScanCache {

  /** The capacity of the LRU cache. */
  private static final int MAX_ENTRIES = 128;

  /** No event matches in the position range (after, upTo]. */
  private record Stretch(long after, long upTo) {}

  private final Map<Filter, Stretch> stretches = LruMap.create(MAX_ENTRIES);

  /** Lets the many clients that never scan skip the lock. */
  private volatile boolean any;

  /** Returns the scope's position, advanced past any range known to have no match. */
  public long after(ConcurrencyScope scope) {
    if (!any) {
      return scope.after();
    }
    synchronized (this) {
      Stretch known = stretches.get(scope.filter());
      return known != null && known.after <= scope.after()
          ? Math.max(scope.after(), known.upTo)
          : scope.after();
    }
  }

  /** Records that nothing matches the scope up to a position. */
  public synchronized void add(ConcurrencyScope scope, long upTo) {
    any = true;
    stretches.merge(
        scope.filter(),
        new Stretch(scope.after(), upTo),
        (known, added) ->
            added.after <= known.upTo && known.after <= added.upTo
                ? new Stretch(Math.min(known.after, added.after), Math.max(known.upTo, added.upTo))
                : added);
  }

  /** Drops a filter whose cached positions belong to a different log history. */
  public synchronized void remove(Filter filter) {
    stretches.remove(filter);
  }
}
