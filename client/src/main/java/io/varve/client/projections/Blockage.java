package io.varve.client.projections;

/**
 * An event that a partition can neither apply nor park.
 *
 * @param cause the handler's latest failure, or the limit that keeps the event from being parked
 * @param sinceNanos when the event first blocked the partition
 */
record Blockage(long position, Throwable cause, long sinceNanos) {
  boolean isAfter(long reached) {
    return position > reached;
  }
}
