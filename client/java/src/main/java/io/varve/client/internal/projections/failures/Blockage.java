package io.varve.client.internal.projections.failures;

/**
 * An event that a partition can neither apply nor park.
 *
 * @param cause the handler's latest failure, or the limit that keeps the event from being parked
 * @param sinceNanos when the event first blocked the partition
 */
public record Blockage(long position, Throwable cause, long sinceNanos) {
  public boolean isAfter(long reached) {
    return position > reached;
  }
}
