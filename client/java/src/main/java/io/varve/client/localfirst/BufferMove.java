package io.varve.client.localfirst;

import java.util.Objects;

/**
 * Reports that a buffer switched to a new buffer id because its sequence numbers no longer match
 * the log. Either the log's identity changed (it was restored or replaced), the log has different
 * events under these numbers (the buffer's directory was copied or restored), or the log lacks some
 * numbers. Events that had not committed are renumbered under the new id, never under the old one.
 *
 * @param reason the gateway's error code: {@code LOG_IDENTITY_MISMATCH}, {@code ORIGIN_DIVERGED} or
 *     {@code SEQUENCE_GAP}
 * @param fromBufferId the old buffer id
 * @param toBufferId the new buffer id
 * @param moved the number of events queued under the new id
 * @param lost the number of acknowledged events that are neither in this log nor still in the
 *     buffer, and so cannot be resent
 */
public record BufferMove(
    String reason, String fromBufferId, String toBufferId, long moved, long lost) {
  public BufferMove {
    Objects.requireNonNull(reason, "reason");
    Objects.requireNonNull(fromBufferId, "fromBufferId");
    Objects.requireNonNull(toBufferId, "toBufferId");
  }
}
