package io.varve.client.localfirst;

import java.util.Optional;
import java.util.UUID;

/**
 * A snapshot of the buffer's state that any thread may read.
 *
 * @param bufferId the id that scopes the sequence numbers
 * @param logIdentity the log's identity, once known
 * @param pending the number of events that have not committed
 * @param rejected how many of those are permanently rejected
 * @param caughtUp whether every open source is caught up
 */
record BufferSnapshot(
    String bufferId, Optional<UUID> logIdentity, long pending, int rejected, boolean caughtUp) {

  /** Must be called on the store thread, or before it starts. */
  static BufferSnapshot of(BufferState ledger) {
    return new BufferSnapshot(
        ledger.identity().bufferId(),
        ledger.identity().logIdentity(),
        ledger.outbox().pending(),
        ledger.outbox().rejectedCount(),
        ledger.sources().all().stream().allMatch(LocalSourceState::caughtUp));
  }
}
