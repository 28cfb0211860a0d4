package io.varve.node.routing;

/** Where a session hands its appends, in order. Used by one thread at a time. */
interface Route {

  /**
   * Hands an append over; its result comes through the slot. Never blocks.
   *
   * @param followed whether another is certain to be sent at once
   */
  void send(Slot slot, boolean followed);

  /** Whether this still leads to the leader, as far as this node knows. */
  boolean leadsToLeader();

  /**
   * Time has passed since it ceased to lead to the leader, and answers are still out.
   *
   * @param nowNanos on the {@link System#nanoTime()} scale
   */
  void overtaken(long nowNanos);

  /** Nothing more will be sent. What was sent is still answered. */
  void finish();

  /** Nothing more will be sent, and nobody waits for what was sent. */
  void abandon();
}
