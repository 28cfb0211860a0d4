package io.varve.pekko;

import io.varve.client.ErasureNotice;
import io.varve.client.Event;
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
  private boolean hasState;

  /** The newest version that was skipped or has expired, until a notice covers it. */
  private long unread;

  /** Why the replay fails, unless a notice follows that covers all earlier events. */
  private @Nullable String problem;

  /**
   * @param afterSnapshot whether the entity already has a state
   * @param skippedUpTo the replay skips the versions up to this
   */
  HistoryCheck(String persistenceId, boolean afterSnapshot, long skippedUpTo) {
    this.persistenceId = persistenceId;
    this.hasState = afterSnapshot;
    this.unread = skippedUpTo;
  }

  /** Returns whether the entity gets the source's next event. */
  boolean accept(Event event) {
    Optional<ErasureNotice> notice = ErasureNotice.of(event);
    if (event.isMissing()) {
      unread = event.version();
      problem = "events that it needs have expired, " + event.data().toUtf8();
    } else if (notice.isPresent() && !hasState && coversUnread(notice.get())) {
      unread = 0;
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

  private boolean coversUnread(ErasureNotice notice) {
    return unread == 0 || notice.covers(persistenceId, unread);
  }

  /** Throws if the events so far are not a whole history. */
  void finish() {
    if (problem != null) {
      throw new IncompleteHistoryException(persistenceId, problem);
    }
  }
}
