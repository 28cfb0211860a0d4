package io.varve.client.internal.api;

import io.varve.client.Delivery;
import io.varve.client.Groups;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The delivery protocol of consumer groups, on which consumers and the gateway are built. */
public interface InternalGroups extends Groups {

  /**
   * Casts the groups of a client.
   *
   * @throws IllegalArgumentException if they are a wrapper or a mock
   */
  static InternalGroups of(Groups groups) {
    if (groups instanceof InternalGroups internal) {
      return internal;
    }
    throw new IllegalArgumentException(
        "only the groups from a client's groups() can be consumed, but got a "
            + groups.getClass().getName());
  }

  /**
   * Opens a delivery stream with no credit. Does not block; the stream reports errors.
   *
   * @param consumer the consumer's name as shown to operators, at most 128 bytes
   * @param batchEvents the maximum number of events per delivery, 1 to 1,000
   */
  DeliveryStream join(String name, String consumer, int batchEvents);

  /**
   * Like {@link #join}, but the stream's deliveries are held for 5 s after it breaks or the leader
   * changes, so that the next stream can claim them.
   *
   * @param claims up to 8,192 deliveries of earlier streams whose answers are not confirmed. Those
   *     that are no longer open are {@linkplain DeliveryStream.News#cancelled cancelled} in the
   *     first message; answer the others on this stream
   */
  DeliveryStream joinResumable(
      String name, String consumer, int batchEvents, List<Delivery> claims);

  /**
   * Fetches deliveries, which stay open until they are answered or time out. Deliveries that arrive
   * after the future is cancelled are handed back.
   *
   * @param limit the maximum number of deliveries, 1 to 4,096
   * @param wait how long to wait for the first delivery before returning an empty list
   */
  CompletableFuture<List<Delivery>> fetchAsync(
      String name, String consumer, int limit, int batchEvents, Duration wait);

  /**
   * Answers up to 4,096 deliveries. An answer that is resent after a lost response is reported as
   * late.
   */
  CompletableFuture<Answer.Receipt> answerAsync(String name, List<Answer> answers);
}
