package io.varve.client.localfirst;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * An intent of this buffer, and what became of it.
 *
 * @param id its name, by which a later one can build on it
 * @param type its event type
 * @param created when it was written, by this device's clock: so long a pending one has waited
 * @param state how it stands
 * @param reason why it was refused; otherwise empty
 * @param details what the handler has said beside the reason, as JSON
 * @param positions where the events are that were decided for it; none unless it was accepted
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

  /** How an intent stands. */
  public enum State {
    /** It has not been sent, or no service has decided it. */
    PENDING,
    /** Its events are in the log. */
    ACCEPTED,
    /** Nothing was appended for it. */
    REFUSED,
    /** It was decided, and its verdict has expired or was erased. */
    UNKNOWN
  }
}
