package io.varve.client.internal;

import java.util.List;

/** Takes the events that {@link ErasureTargets} finds, and erases them or their fields. */
interface ErasureSink {
  int MAX_POSITIONS = 4_096;

  /** The leader parses all events of a request before it changes any, within one deadline. */
  long MAX_BYTES = 4 << 20;

  /** Whether the events stay, and lose only fields. */
  boolean keepsEvents();

  /** Validates positions with the leader, without changing anything. */
  void check(List<Long> positions);

  void add(long position, String source, int bytes);

  /** Reports the expired events of a source whose other events have all been added. */
  void addWholeSource(String source);

  /** Records, once, that the selection may match expired events. */
  void mayMatchExpired();

  /** Erases what has been added. */
  void flush();

  ErasureTotals totals();
}
