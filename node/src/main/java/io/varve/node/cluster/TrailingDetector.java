package io.varve.node.cluster;

import java.util.Comparator;
import java.util.List;

/**
 * Detects a node that keeps up, but always more than a probe interval late, as on a slow disk. It
 * compares with two peers, so that followers which all trail a busy leader keep their readers. One
 * thread observes; any may ask.
 */
final class TrailingDetector {
  private static final int CHECKS = 8;

  private long previousIndex = -1;
  private volatile int checksBehind;

  /** Call this after each probe, with the applied indexes of the peers that answered. */
  void observe(List<Long> peerIndexes, long appliedIndex) {
    checksBehind = appliedIndex < previousIndex ? Math.min(CHECKS, checksBehind + 1) : 0;
    previousIndex =
        peerIndexes.stream().sorted(Comparator.reverseOrder()).skip(1).findFirst().orElse(-1L);
  }

  boolean isTrailing() {
    return checksBehind == CHECKS;
  }
}
