package io.varve.client;

import java.util.List;

/**
 * What a consumer says of a {@link Delivery}.
 *
 * @param delivery its number
 * @param verdict what is said
 * @param handled when refusing or handing back: so many of its first events are acknowledged
 * @param error when refusing: why. The first 400 bytes are kept, where no erasure reaches them
 */
public record Answer(long delivery, Verdict verdict, int handled, String error) {
  /** What can be said. */
  public enum Verdict {
    /** All its events are handled. */
    ACKNOWLEDGE,
    /**
     * The event behind the handled ones has failed. It comes again after a pause, or its source is
     * parked.
     */
    REFUSE,
    /** The events behind the handled ones were not tried. They come again at once. */
    HAND_BACK,
    /** It stays open for the group's time to answer from now. */
    MORE_TIME
  }

  /**
   * What became of answers.
   *
   * @param confirmed the deliveries whose answers have taken effect, durably
   * @param late those that were not open any more; such an answer does nothing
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
}
