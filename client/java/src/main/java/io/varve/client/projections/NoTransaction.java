package io.varve.client.projections;

/** The placeholder that non-transactional stores pass to handlers. */
public enum NoTransaction {
  /** The only instance. */
  INSTANCE
}
