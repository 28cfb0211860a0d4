package io.varve.client.localfirst;

import io.varve.client.localfirst.BufferStore.Landed;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.h2.mvstore.Cursor;

/**
 * Moves the buffer's own events to a new buffer id, when the log is another one or has other events
 * under this buffer's numbers. For the store thread only.
 */
final class Moving {

  private final BufferStore store;
  private final BufferIdentity identity;
  private final OpenSources sources;
  private final Outbox outbox;

  Moving(BufferStore store, BufferIdentity identity, OpenSources sources, Outbox outbox) {
    this.store = store;
    this.identity = identity;
    this.sources = sources;
    this.outbox = outbox;
  }

  /** The buffer ids of all own events that are held here. */
  Set<String> heldBuffers() {
    Set<String> ids = new LinkedHashSet<>();
    store.landed().values().forEach(landed -> ids.add(landed.bufferId()));
    ids.add(identity.bufferId());
    return ids;
  }

  /**
   * The log has another identity: what was pulled means nothing there, and what is held and not in
   * it goes on under a new buffer id.
   *
   * @param through per buffer id, up to which number the new log has it (a restored one may)
   * @param lostInRestore how many of those numbers the restored log has lost
   */
  BufferMove changeLog(UUID log, Map<String, Long> through, long lostInRestore) {
    List<String> held = new ArrayList<>();
    long firstHeld = identity.lastNumber() + 1;
    for (Landed landed : store.landed().values()) {
      if (landed.number() > through.getOrDefault(landed.bufferId(), 0L)) {
        held.add(landed.json());
        firstHeld =
            landed.bufferId().equals(identity.bufferId())
                ? Math.min(firstHeld, landed.number())
                : firstHeld;
      }
    }
    long known = through.getOrDefault(identity.bufferId(), 0L);
    firstHeld = Math.min(firstHeld, collectQueued(known, true, held));
    store.landed().keySet().forEach(store::clearLanded);
    store.logIdentity(log);
    sources.rereadFromStart();
    return move("LOG_IDENTITY_MISMATCH", held, lostInRestore + Math.max(0, firstHeld - 1 - known));
  }

  /**
   * The log has other events under this buffer's numbers, or misses some of them: what has not
   * landed goes on under a new buffer id.
   *
   * @param run the run that was refused; if another buffer id is in use by now, nothing is done
   * @param through up to which number the log has this buffer's events
   */
  Optional<BufferMove> changeBuffer(PushRun run, String reason, long through) {
    if (!run.bufferId().equals(identity.bufferId())) {
      return Optional.empty();
    }
    List<String> held = new ArrayList<>();
    long firstHeld = identity.lastNumber() + 1;
    for (Map.Entry<Long, Landed> entry : store.landed().entrySet()) {
      Landed landed = entry.getValue();
      if (landed.bufferId().equals(identity.bufferId()) && landed.number() > through) {
        held.add(landed.json());
        firstHeld = Math.min(firstHeld, landed.number());
        store.clearLanded(entry.getKey());
      }
    }
    firstHeld = Math.min(firstHeld, collectQueued(through, false, held));
    return Optional.of(move(reason, held, Math.max(0, firstHeld - 1 - through)));
  }

  /** Adds what is queued above a number; returns the first number there is. */
  private long collectQueued(long above, boolean seenToo, List<String> held) {
    long firstHeld = identity.lastNumber() + 1;
    Cursor<Long, String> queue = store.queuedFrom(above + 1);
    while (queue.hasNext()) {
      long number = queue.next();
      firstHeld = Math.min(firstHeld, number);
      // A void only kept a number from being missed; new numbers have no gaps.
      if (!queue.getValue().isEmpty() && (seenToo || !store.seen(number))) {
        held.add(queue.getValue());
      }
    }
    return firstHeld;
  }

  private BufferMove move(String reason, List<String> held, long lost) {
    String before = identity.bufferId();
    outbox.restart(held);
    sources.overlayAnew();
    return new BufferMove(reason, before, identity.bufferId(), held.size(), lost);
  }
}
