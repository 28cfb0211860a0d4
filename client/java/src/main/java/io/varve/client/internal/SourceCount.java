package io.varve.client.internal;

import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;

/**
 * Counts distinct names in bounded memory: exactly up to 100,000, and from a sample of their hashes
 * above that.
 */
final class SourceCount {
  private static final int MAX_HASHES = 100_000;
  private static final int EXAMPLES = 10;

  private final Set<Long> sample = new HashSet<>();
  private final NavigableSet<String> first = new TreeSet<>();

  /** The sample has the hashes that are multiples of this. */
  private long stride = 1;

  void add(String name) {
    if (first.add(name) && first.size() > EXAMPLES) {
      first.pollLast();
    }
    long hash =
        UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8)).getLeastSignificantBits();
    if (hash % stride == 0 && sample.add(hash) && sample.size() > MAX_HASHES) {
      stride *= 2;
      sample.removeIf(kept -> kept % stride != 0);
    }
  }

  long count() {
    return sample.size() * stride;
  }

  /** The first ten names in alphabetical order. */
  List<String> first() {
    return List.copyOf(first);
  }
}
