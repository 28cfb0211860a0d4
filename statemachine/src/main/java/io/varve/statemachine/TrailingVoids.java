package io.varve.statemachine;

import java.util.List;

/**
 * The voids after a buffer's newest event. Only the last 100,000 are considered.
 *
 * @param after the sequence number before the first of them
 * @param lost how many stand for events that a restore has lost
 * @param others the numbers of the rest, whose events were erased or discarded; the highest first
 */
public record TrailingVoids(long after, long lost, List<Long> others) {

  /** Whether the last one is lost, which only a cut causes: an erasure's voids end with its own. */
  public boolean endInCut() {
    return lost > 0 && !others.contains(after + lost + others.size());
  }
}
