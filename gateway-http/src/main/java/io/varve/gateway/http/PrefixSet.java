package io.varve.gateway.http;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Prefixes of which none covers another, so that a name needs one binary search. Immutable. */
public final class PrefixSet {
  private final List<String> sorted;

  /** Drops the prefixes that a shorter one covers. */
  public PrefixSet(Collection<String> prefixes) {
    List<String> shortest = new ArrayList<>();
    // A prefix sorts directly before those that it covers.
    for (String prefix : new TreeSet<>(prefixes)) {
      if (shortest.isEmpty() || !prefix.startsWith(shortest.get(shortest.size() - 1))) {
        shortest.add(prefix);
      }
    }
    this.sorted = List.copyOf(shortest);
  }

  public boolean covers(String name) {
    int found = Collections.binarySearch(sorted, name);
    return found >= 0 || (found < -1 && name.startsWith(sorted.get(-found - 2)));
  }

  public List<String> toList() {
    return sorted;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof PrefixSet set && sorted.equals(set.sorted);
  }

  @Override
  public int hashCode() {
    return sorted.hashCode();
  }

  @Override
  public String toString() {
    return sorted.toString();
  }
}
