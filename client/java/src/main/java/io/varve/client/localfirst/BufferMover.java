package io.varve.client.localfirst;

import io.varve.client.localfirst.BufferStore.Committed;
import io.varve.shaded.h2.mvstore.Cursor;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * Moves local events to a new buffer id when the log was replaced or disagrees with this buffer's
 * sequence numbers. Store thread only.
 */
final class BufferMover {

  private final BufferStore store;
  private final BufferIdentity identity;
  private final OpenSources sources;
  private final Outbox outbox;

  BufferMover(BufferStore store, BufferIdentity identity, OpenSources sources, Outbox outbox) {
    this.store = store;
    this.identity = identity;
    this.sources = sources;
    this.outbox = outbox;
  }

  /** The buffer ids of all local events that are still stored. */
  Set<String> heldBuffers() {
    Set<String> ids = new LinkedHashSet<>();
    store.committed().values().forEach(committed -> ids.add(committed.bufferId()));
    store
        .invalid()
        .forEach(invalid -> invalid.sentAs().ifPresent(sent -> ids.add(sent.bufferId())));
    ids.add(identity.bufferId());
    return ids;
  }

  /**
   * Switches to a new log identity: discards the pulled state, and moves the local events that the
   * new log lacks to a new buffer id.
   *
   * @param buffers what the new log has of each of the {@link #heldBuffers}
   */
  BufferMove changeLog(UUID log, Map<String, RestoredBuffer> buffers) {
    Resending resending = new Resending(store, identity, buffers);
    store.committed().keySet().forEach(store::clearCommitted);
    store.logIdentity(log);
    store.cutPosition(
        buffers.values().stream().flatMap(one -> one.cutPosition().stream()).findAny());
    resending.backInLog.forEach(store::removeInvalid);
    sources.rereadFromStart();
    return move("LOG_IDENTITY_MISMATCH", resending.withheld, resending.queued, resending.lost);
  }

  /**
   * Requeues the events that have not committed under a new buffer id, after a divergence or gap.
   *
   * @param run the rejected run; nothing happens if its buffer id is no longer current
   * @param through the sequence number up to which the log has this buffer's events
   */
  Optional<BufferMove> changeBuffer(PushRun run, String reason, long through) {
    if (!run.bufferId().equals(identity.bufferId())) {
      return Optional.empty();
    }
    List<String> held = new ArrayList<>();
    long firstHeld = identity.lastNumber() + 1;
    for (Map.Entry<Long, Committed> entry : store.committed().entrySet()) {
      Committed committed = entry.getValue();
      if (committed.bufferId().equals(identity.bufferId()) && committed.number() > through) {
        held.add(committed.json());
        firstHeld = Math.min(firstHeld, committed.number());
        store.clearCommitted(entry.getKey());
      }
    }
    firstHeld = Math.min(firstHeld, collectQueued(through, held));
    return Optional.of(move(reason, List.of(), held, Math.max(0, firstHeld - 1 - through)));
  }

  /** Adds the events queued after {@code above} to {@code held}; returns their first number. */
  private long collectQueued(long above, List<String> held) {
    long firstHeld = identity.lastNumber() + 1;
    Cursor<Long, String> queue = store.queuedFrom(above + 1);
    while (queue.hasNext()) {
      long number = queue.next();
      firstHeld = Math.min(firstHeld, number);
      // Drop voids: they only fill gaps, and the new sequence has none.
      if (!queue.getValue().isEmpty() && !store.seen(number)) {
        held.add(queue.getValue());
      }
    }
    return firstHeld;
  }

  private BufferMove move(
      String reason, List<BufferStore.Invalid> withheld, List<String> held, long lost) {
    String before = identity.bufferId();
    outbox.restart(withheld, held);
    sources.renumbered();
    return new BufferMove(reason, before, identity.bufferId(), held.size(), lost);
  }
}
