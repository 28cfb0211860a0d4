package io.varve.client;

/**
 * The consistency level of a read.
 *
 * @param answersLocally whether the node may serve its applied state without asking the leader for
 *     a read index. Such a result is consistent but may be stale
 * @param atLeast a position that the node must have applied before it responds; 0 = none
 */
public record ReadConsistency(boolean answersLocally, long atLeast) {

  private static final ReadConsistency LINEARIZABLE = new ReadConsistency(false, 0);
  private static final ReadConsistency LOCAL = new ReadConsistency(true, 0);

  public ReadConsistency {
    if (atLeast < 0) {
      throw new IllegalArgumentException("position must not be negative: " + atLeast);
    }
  }

  /** Sees every append that was acknowledged before the read began. This is the default. */
  public static ReadConsistency linearizable() {
    return LINEARIZABLE;
  }

  /** Reads the node's applied state, which may be stale. */
  public static ReadConsistency local() {
    return LOCAL;
  }

  /**
   * Reads the node's applied state once it includes this position. This gives read-your-writes on
   * any node.
   */
  public static ReadConsistency atLeast(long position) {
    return new ReadConsistency(true, position);
  }
}
