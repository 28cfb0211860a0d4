package io.varve.client.internal.api;

import io.varve.client.ClientClosedException;
import io.varve.client.Delivery;
import io.varve.client.Group;
import io.varve.client.OverloadedException;
import io.varve.client.UnavailableException;
import io.varve.client.VarveException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * A streaming call on which a consumer receives deliveries. When the call ends, so do its open
 * deliveries, unless it is {@linkplain InternalGroups#joinResumable resumable}. It does not fail
 * over to another node; most programs use {@code GroupConsumer}, which does. Thread-safe.
 */
public interface DeliveryStream extends AutoCloseable {
  /**
   * A message from the node.
   *
   * @param joined the group; present in the first message of a call
   * @param deliveries new deliveries, each of a different source
   * @param receipt the result of earlier answers
   * @param idle whether all events are now acknowledged or parked
   * @param cancelled on a resumable stream, the deliveries that have ended without an answer
   */
  record News(
      Optional<Group> joined,
      List<Delivery> deliveries,
      Answer.Receipt receipt,
      boolean idle,
      List<Long> cancelled) {}

  /**
   * Waits for the next message; returns empty on timeout.
   *
   * @throws VarveException once the call has ended: {@link UnavailableException} or {@link
   *     OverloadedException} if a new call may succeed, {@link ClientClosedException} after {@link
   *     #leave} or {@link #close}
   */
  Optional<News> poll(Duration timeout) throws InterruptedException;

  /** Grants credit for more deliveries; at most 4,096 may be unused. Does not block. */
  void grant(int credit);

  /** Answers a delivery. Does not block. */
  void answer(Answer answer);

  /**
   * Leaves gracefully. The node confirms the answers it has received, takes back the open
   * deliveries and ends the call.
   */
  void leave();

  /** Cancels the call. Its open deliveries count as failed. */
  @Override
  void close();
}
