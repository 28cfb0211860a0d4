package io.varve.client.internal.read;

import io.varve.client.ConcurrencyScope;
import io.varve.client.Filter;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Up to where nothing matches the filters of scopes that were looked through, so that the next
 * append under the same guard need not be refused and looked through again. Holds for one history
 * of the log. Thread-safe.
 */
public final class LookedThrough {

  /** How many filters are remembered, the ones used last. */
  private static final int MOST = 128;

  /** Nothing matches at positions greater than the one, up to the other. */
  private record Stretch(long after, long upTo) {}

  /** By when they were used. */
  private final Map<Filter, Stretch> stretches =
      new LinkedHashMap<>(16, 0.75f, true) {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<Filter, Stretch> eldest) {
          return size() > MOST;
        }
      };

  /** Most clients never look, and should not pay for it. */
  private volatile boolean any;

  /** The position to check a scope from, which is as good as its own. */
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

  /** Nothing matches the scope up to this position. */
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

  /** Forgets a filter, for positions that turned out to be of another history. */
  public synchronized void remove(Filter filter) {
    stretches.remove(filter);
  }
}
