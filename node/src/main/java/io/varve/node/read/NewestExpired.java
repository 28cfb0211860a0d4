package io.varve.node.read;

import io.varve.statemachine.LogReader;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * Caches the newest expired position under some source prefixes until more events expire. One
 * instance per stream.
 */
final class NewestExpired implements LongSupplier {
  private final LogReader reader;
  private final List<String> prefixes;
  private long expired;
  private long newest;

  NewestExpired(LogReader reader, List<String> prefixes) {
    this.reader = reader;
    this.prefixes = prefixes;
  }

  @Override
  public long getAsLong() {
    long now = reader.gone().expired();
    if (now != expired) {
      expired = now;
      newest = prefixes.stream().mapToLong(reader::newestExpired).max().orElse(0);
    }
    return newest;
  }
}
