package io.varve.client;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * One call by which a consumer takes deliveries. When it ends, so do its open deliveries; it does
 * not go on with another node. Most programs use {@code GroupConsumer}, which does. Thread-safe.
 */
public interface DeliveryStream extends AutoCloseable {
  /**
   * What a node has said.
   *
   * @param joined the group, in a call's first news
   * @param deliveries of different sources
   * @param receipt what became of earlier answers
   * @param idle whether all events are acknowledged or parked now
   */
  record News(
      Optional<Group> joined, List<Delivery> deliveries, Answer.Receipt receipt, boolean idle) {}

  /**
   * The next news; empty if there are none within a time.
   *
   * @throws VarveException once the call has ended: {@link UnavailableException} and {@link
   *     OverloadedException} mean that another call may fare better, {@link ClientClosedException}
   *     that it was left or closed
   */
  Optional<News> poll(Duration patience) throws InterruptedException;

  /** Takes so many deliveries more; at most 4,096 may be unused. Does not wait. */
  void grant(int credit);

  /** Answers a delivery. Does not wait. */
  void answer(Answer answer);

  /**
   * Says no more. The node confirms what it has, takes the open deliveries back and ends the call.
   */
  void leave();

  /** Cuts the call. Its open deliveries have failed. */
  @Override
  void close();
}
