package io.varve.client;

/**
 * The sync progress of a local-first client's buffer.
 *
 * @param lastSequence the highest sequence number that has committed, as an event or a void; 0 =
 *     none
 * @param head the head at the time of the read
 * @param lostEvents how many numbers since the buffer's newest event were lost in a restore. They
 *     are voids, because they were cut, or a later number was erased and must not be resent. Only
 *     the last 100,000 numbers are counted
 */
public record OriginProgress(long lastSequence, long head, long lostEvents) {

  /** Returns the next expected sequence number. */
  public long nextSequence() {
    return lastSequence + 1;
  }
}
