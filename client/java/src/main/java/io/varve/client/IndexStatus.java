package io.varve.client;

import java.util.List;

/**
 * A field index and its progress.
 *
 * @param definition with its fields and types sorted
 * @param remainingPositions the positions still to be indexed, or to be cleared after a drop
 * @param totalPositions how many there were at the start
 * @param indexedEvents the covered events that have a value, without erased and expired ones
 * @param unindexableEvents the events that may have a value that is not indexed: they are not JSON,
 *     have another kind of value, or exceed a limit
 * @param unindexablePositions the newest ten of those, newest first
 * @param newestExpired an upper bound of the expired positions that may have had a value; 0 = none
 */
public record IndexStatus(
    Index definition,
    State state,
    long remainingPositions,
    long totalPositions,
    long indexedEvents,
    long unindexableEvents,
    List<Long> unindexablePositions,
    long newestExpired) {

  /** The stages of an index. Filters can name only one that is ready. */
  public enum State {
    /** Older events are still being indexed. */
    BUILDING,
    /** It covers the whole log. */
    READY,
    /** Its values are being deleted. A newer index may have the same name. */
    DROPPING
  }

  public IndexStatus {
    unindexablePositions = List.copyOf(unindexablePositions);
  }

  /** Returns the index's name. */
  public String name() {
    return definition.name();
  }
}
