package io.varve.statemachine.dedup;

import io.varve.proto.v1.Origin;

/**
 * Iterates over the sequence numbers of a well-formed run, each a void or the run's next event. Not
 * thread-safe.
 */
public final class OriginRun {

  private final Origin origin;
  private final int length;
  private int taken;
  private int voids;

  public OriginRun(Origin origin, int events) {
    this.origin = origin;
    this.length = events + origin.getVoidsCount();
  }

  /** The number of events and voids. */
  int length() {
    return length;
  }

  /** Moves to the next number; false if there is none. */
  public boolean next() {
    if (taken == length) {
      return false;
    }
    if (taken > 0 && isVoid()) {
      voids++;
    }
    taken++;
    return true;
  }

  /** The current sequence number. */
  public long number() {
    return origin.getFirstSequence() + taken - 1;
  }

  public boolean isVoid() {
    return voids < origin.getVoidsCount() && origin.getVoids(voids) == number();
  }

  /** The index of the current event; at a void, the number of events before it. */
  public int event() {
    return taken - 1 - voids;
  }

  /** The request field of the current void or event. */
  String field() {
    return isVoid() ? "append.origin.voids[" + voids + "]" : "append.events[" + event() + "]";
  }
}
