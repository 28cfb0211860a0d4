package io.varve.client;

import org.slf4j.LoggerFactory;

/**
 * Receives a subscription's items, one call at a time, in order. Methods may block, which applies
 * backpressure to the server.
 */
@FunctionalInterface
public interface SubscriptionListener {

  /**
   * Called for each event. An exception ends the subscription and is passed to {@link #onError}.
   */
  void onEvent(Event event);

  /**
   * Called when events were erased; delete any data you hold from them. A listener that overrides
   * this method gets the notices of all sources that its filter can match. Otherwise notices are
   * treated as ordinary events.
   */
  default void onErased(ErasureNotice notice) {
    onEvent(notice.event());
  }

  /**
   * Called in the place of a {@link FieldErasureNotice}, with each event whose fields were erased,
   * as it is now; remove those fields from any data you hold. It gets the events that the filter
   * matches when tags are ignored, even if they were never delivered, and may get one again.
   *
   * <p>A listener that overrides only {@link #onErased} gets a warning instead. One that overrides
   * neither method treats both kinds of notices as ordinary events.
   */
  default void onFieldsErased(Event changed) {}

  /**
   * Called with a {@linkplain Event#isMissing gap marker} in place of expired events. Unless this
   * method is overridden or {@code tellMissing} is set, a gap ends the subscription with {@link
   * EventsGoneException}.
   */
  default void onMissing(Event missing) {
    onEvent(missing);
  }

  /** Called when everything up to the position has been delivered; later events are live. */
  default void onCaughtUp(long position) {}

  /** Called when no further events match up to the position, so it is safe to resume after it. */
  default void onCheckpoint(long position) {}

  /**
   * Called when the subscription fails permanently; no more calls follow. After the loss of a node
   * it resumes automatically instead. The default logs the error.
   *
   * @param error a {@link VarveException}, or what {@link #onEvent} threw
   */
  default void onError(Throwable error) {
    LoggerFactory.getLogger(SubscriptionListener.class)
        .error("a subscription has ended, and delivers no more events", error);
  }
}
