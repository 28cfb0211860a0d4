package io.varve.client;

/** An event or progress marker. A subscription delivers them in order. */
public sealed interface SubscriptionItem
    permits Event, SubscriptionItem.CaughtUp, SubscriptionItem.Checkpoint {

  /**
   * The subscription has caught up, and later events are live. Sent again whenever it catches up
   * after falling behind or switching nodes.
   *
   * @param position the position up to which everything has been delivered
   */
  record CaughtUp(long position) implements SubscriptionItem {}

  /**
   * No further events match the filter up to this position. Store it to resume without scanning
   * that range again.
   *
   * @param position the position to resume after
   */
  record Checkpoint(long position) implements SubscriptionItem {}
}
