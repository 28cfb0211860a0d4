package io.varve.node.groups;

import io.varve.statemachine.StoredEvent;

/** Limits how much one round reads, so that consumers' answers are handled promptly. */
final class RoundBudget {
  private int events = 8_192;
  private long bytes = 16 << 20;

  void spend(StoredEvent read) {
    events--;
    bytes -= read.size();
  }

  /** Charges a search or lookup as the equivalent number of event reads. */
  void spend(int likeEvents) {
    events -= likeEvents;
  }

  boolean isSpent() {
    return events <= 0 || bytes <= 0;
  }
}
