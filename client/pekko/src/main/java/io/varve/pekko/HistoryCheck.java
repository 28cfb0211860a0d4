package io.varve.pekko;

import io.varve.client.ErasureNotice;
import io.varve.client.Event;
import io.varve.client.FieldErasureNotice;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a replay gives an entity the rest of its history. Events may be absent only before an
 * erasure of the whole entity.
 */
final class HistoryCheck {
  private static final String ERASED =
      "it replays erased events, and no erasure of the whole entity follows them";

  private final String persistenceId;
  private final boolean afterSnapshot;
  private boolean hasState;

  /** The newest version that has expired, until a notice covers it. */
  private long expired;

  /** Why the replay fails, unless a notice follows that covers all earlier events. */
  private @Nullable String problem;

  /**
   * @param afterSnapshot whether the entity already has a state
   */
  HistoryCheck(String persistenceId, boolean afterSnapshot) {
    this.persistenceId = persistenceId;
    this.afterSnapshot = afterSnapshot;
    this.hasState = afterSnapshot;
  }

  /** Returns whether the entity gets the source's next event. */
  boolean accept(Event event) {
    Optional<ErasureNotice> notice = ErasureNotice.of(event);
    if (event.isMissing()) {
      expired = event.version();
      problem = "events that it needs have expired, " + event.data().toUtf8();
    } else if (FieldErasureNotice.of(event).isPresent()) {
      requireNoSnapshot();
    } else if (notice.isPresent() && !hasState && coversExpired(notice.get())) {
      expired = 0;
      problem = null;
    } else if (notice.isPresent() || event.isErased()) {
      problem = hasState ? "its state would contain erased events, or lack them" : ERASED;
    } else if (!JournalEvents.isPlaceholder(event)) {
      finish();
      hasState = true;
      return true;
    }
    if (hasState) {
      finish();
    }
    return false;
  }

  /** Replayed events have their nulls already, but a snapshot may have the erased values. */
  private void requireNoSnapshot() {
    if (afterSnapshot) {
      throw new IncompleteHistoryException(
          persistenceId,
          "its snapshot predates an erasure of fields",
          "Restart the entity. If the snapshot is in another snapshot store, delete it there first; the state then lacks the events that Pekko has deleted");
    }
  }

  private boolean coversExpired(ErasureNotice notice) {
    return expired == 0 || notice.covers(persistenceId, expired);
  }

  /** Throws if the events so far are not a whole history. */
  void finish() {
    if (problem != null) {
      throw new IncompleteHistoryException(persistenceId, problem);
    }
  }
}
