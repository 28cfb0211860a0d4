package io.varve.node.routing;

import java.util.ArrayDeque;

/**
 * The longest timeout among a session's unanswered appends, as a sliding-window maximum. Updated by
 * one thread at a time; any thread may read it.
 */
final class LongestTimeout {

  /** The slots whose timeout exceeds that of all later ones, oldest first. */
  private final ArrayDeque<Slot> candidates = new ArrayDeque<>();

  private volatile long nanos;

  long nanos() {
    return nanos;
  }

  /** Adds the session's newest slot. */
  void add(Slot slot) {
    while (!candidates.isEmpty() && candidates.getLast().timeoutNanos() <= slot.timeoutNanos()) {
      candidates.removeLast();
    }
    candidates.add(slot);
    publish();
  }

  /** Removes the session's oldest slot. */
  void remove(Slot slot) {
    if (candidates.peek() == slot) {
      candidates.remove();
      publish();
    }
  }

  private void publish() {
    nanos = candidates.isEmpty() ? 0 : candidates.element().timeoutNanos();
  }
}
