package io.varve.client.localfirst;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * An intent of this buffer and its outcome.
 *
 * @param id the intent's id, which later intents can build on
 * @param type the event type
 * @param created the creation time, by this device's clock
 * @param state the current state
 * @param reason the reason for a refusal; otherwise empty
 * @param details additional JSON from the handler
 * @param positions the positions of the resulting events; empty unless accepted
 */
public record LocalIntent(
    String id,
    String type,
    Instant created,
    State state,
    String reason,
    Optional<String> details,
    List<Long> positions) {
  public LocalIntent {
    positions = List.copyOf(positions);
  }

  /** The state of an intent. */
  public enum State {
    /** Not yet sent, or not yet decided by a service. */
    PENDING,
    /** Accepted; the resulting events are in the log. */
    ACCEPTED,
    /** Refused; no events resulted. */
    REFUSED,
    /** Decided, but the verdict has expired or was erased. */
    UNKNOWN
  }
}
