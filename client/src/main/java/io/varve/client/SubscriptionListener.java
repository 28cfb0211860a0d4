package io.varve.client;

import org.slf4j.LoggerFactory;

/**
 * Receives what a subscription delivers, one call at a time, in order. It may block: then the
 * server waits.
 */
@FunctionalInterface
public interface SubscriptionListener {

  /**
   * The next event. An exception thrown here ends the subscription and is handed to {@link
   * #onError}.
   */
  void onEvent(Event event);

  /**
   * Events were erased: drop what you keep of them. A listener that overrides this gets the notices
   * of all sources that it can get events of, whatever its filter. Otherwise a notice is an event
   * like any other.
   */
  default void onErased(ErasureNotice notice) {
    onEvent(notice.event());
  }

  /**
   * Events that would have come here have expired: see {@link Event#isMissing}. Unless this is
   * overridden, or the options say otherwise, that ends the subscription with {@link
   * EventsGoneException}.
   */
  default void onMissing(Event missing) {
    onEvent(missing);
  }

  /** Everything up to a position has been delivered; what follows is live. */
  default void onCaughtUp(long position) {}

  /** Nothing that matches lies up to a position: resume from there. */
  default void onCheckpoint(long position) {}

  /**
   * The subscription has failed for good; nothing more comes. Node loss is not that: it resumes by
   * itself. Unless overridden, it logs the error.
   *
   * @param error a {@link VarveException}, or what {@link #onEvent} threw
   */
  default void onError(Throwable error) {
    LoggerFactory.getLogger(SubscriptionListener.class)
        .error("a subscription has ended, and delivers no more events", error);
  }
}
