package io.varve.node.groups;

import io.varve.statemachine.StoredEvent;

/** How much one round may still read, so that answers never wait long behind it. */
final class Budget {
  private int events = 8_192;
  private long bytes = 16 << 20;

  void spend(StoredEvent read) {
    events--;
    bytes -= read.size();
  }

  /** For a search or a lookup that takes as long as reading so many events. */
  void spend(int likeEvents) {
    events -= likeEvents;
  }

  boolean isSpent() {
    return events <= 0 || bytes <= 0;
  }
}
