package io.varve.client.localfirst;

import java.util.Objects;
import java.util.Optional;

/**
 * The synchronization status of a buffer.
 *
 * @param state the overall state
 * @param pending the number of events that have not committed, including rejected ones
 * @param rejected the number of permanently rejected events; see {@link RejectedEvent}
 * @param lastError the current unresolved error, if any
 */
public record LocalStatus(
    State state, long pending, long rejected, Optional<LocalProblem> lastError) {

  public LocalStatus {
    Objects.requireNonNull(state, "state");
    Objects.requireNonNull(lastError, "lastError");
  }

  /** The overall state of a buffer. */
  public enum State {
    /** A gateway is reachable, all events have committed, and every open source is caught up. */
    ONLINE,
    /** A gateway is reachable, and there are events to push or pull. */
    SYNCING,
    /** No gateway is reachable (yet), or none admits this client. Appends still work. */
    OFFLINE,
    /**
     * An event was permanently rejected; see {@link LocalBuffer#rejected()}. Takes precedence over
     * the other states, because the application must act.
     */
    REJECTED
  }
}
