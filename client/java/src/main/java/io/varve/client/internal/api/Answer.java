package io.varve.client.internal.api;

import io.varve.client.Delivery;
import java.util.List;

/**
 * A consumer's response to a {@link Delivery}.
 *
 * @param delivery the delivery number
 * @param verdict the kind of response
 * @param handled when refusing, handing back or deferring, the number of leading events that are
 *     acknowledged
 * @param error the reason for a refusal or deferral. The first 400 bytes are stored and cannot be
 *     erased
 */
public record Answer(long delivery, Verdict verdict, int handled, String error) {
  /** The kind of response. */
  public enum Verdict {
    /** All events of the delivery were handled. */
    ACKNOWLEDGE,
    /**
     * The first unhandled event failed. It is redelivered after a backoff, or its source is parked
     * (dead-lettered).
     */
    REFUSE,
    /** The unhandled events were not attempted. They are redelivered immediately. */
    HAND_BACK,
    /** Restarts the delivery's time to answer (ack timeout). */
    MORE_TIME,
    /**
     * This consumer does not know the first unhandled event. Its source waits for a consumer that
     * has not deferred that event, and no attempt is counted. Only on a {@link DeliveryStream}.
     */
    DEFER
  }

  /**
   * The result of sending answers.
   *
   * @param confirmed the deliveries whose answers have durably taken effect
   * @param late the deliveries that were no longer open; their answers had no effect
   */
  public record Receipt(List<Long> confirmed, List<Long> late) {
    public Receipt {
      confirmed = List.copyOf(confirmed);
      late = List.copyOf(late);
    }
  }

  /** See {@link Verdict#ACKNOWLEDGE}. */
  public static Answer acknowledge(long delivery) {
    return new Answer(delivery, Verdict.ACKNOWLEDGE, 0, "");
  }

  /** See {@link Verdict#REFUSE}. */
  public static Answer refuse(long delivery, int handled, String error) {
    return new Answer(delivery, Verdict.REFUSE, handled, error);
  }

  /** See {@link Verdict#HAND_BACK}. */
  public static Answer handBack(long delivery, int handled) {
    return new Answer(delivery, Verdict.HAND_BACK, handled, "");
  }

  /** See {@link Verdict#MORE_TIME}. */
  public static Answer moreTime(long delivery) {
    return new Answer(delivery, Verdict.MORE_TIME, 0, "");
  }

  /** See {@link Verdict#DEFER}. */
  public static Answer defer(long delivery, int handled, String reason) {
    return new Answer(delivery, Verdict.DEFER, handled, reason);
  }
}
