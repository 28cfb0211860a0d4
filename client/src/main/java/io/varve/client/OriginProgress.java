package io.varve.client;

/**
 * How far a client's buffer has landed.
 *
 * @param lastSequence the highest number that has landed, as an event or a void; 0 = none
 * @param head the head at which this was answered
 * @param lostEvents how many numbers since the buffer's newest event were lost in a restore. They
 *     are voids, because a later number was erased and must not be sent again. Counts among the
 *     last 100,000 numbers
 */
public record OriginProgress(long lastSequence, long head, long lostEvents) {

  /** Progress without lost events. */
  public OriginProgress(long lastSequence, long head) {
    this(lastSequence, head, 0);
  }

  /** The number the log expects next. */
  public long nextSequence() {
    return lastSequence + 1;
  }
}
