package io.varve.node.routing;

import java.util.concurrent.TimeUnit;

/** Carries a session's appends to the leader, in order. Used by one thread at a time. */
interface AppendRoute {

  /** How long a former leader has to answer outstanding appends. */
  long LAST_ANSWERS_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** Reserves capacity for the next append. If false, it must wait. */
  default boolean reserve(Slot slot) {
    return true;
  }

  /**
   * Dispatches an append that has its capacity; the result arrives in the slot. Never blocks.
   *
   * @param followed whether another append is certain to follow immediately
   */
  void send(Slot slot, boolean followed);

  /** Whether the target is still the leader, as far as this node knows. */
  boolean leadsToLeader();

  /**
   * Called on each tick while the target no longer leads and responses are outstanding.
   *
   * @param slots the session's unanswered appends
   * @param nowNanos on the {@link System#nanoTime()} scale
   */
  void overtaken(Iterable<Slot> slots, long nowNanos);

  /** Closes the route; outstanding appends are still answered. */
  void finish();

  /** Closes the route without awaiting outstanding responses. */
  void abandon();
}
