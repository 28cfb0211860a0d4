package io.varve.client.localfirst;

import io.varve.client.NewEvent;
import java.util.Objects;

/**
 * An event that the log has permanently rejected as too large, invalid or not permitted. It stays
 * in the local state and blocks later events until it is {@linkplain LocalBuffer#discard discarded}
 * or {@linkplain LocalBuffer#retry retried}. An event that violates its schema (its problem has a
 * {@linkplain LocalProblem#rule rule}) instead leaves the local state and blocks nothing. So does
 * one that a restore has removed and that is not resent, with the code {@code CUT_BY_RESTORE} or
 * {@code SUPERSEDED}.
 *
 * @param clientSequence the event's sequence number in the buffer
 * @param event the event
 * @param problem the reason for the rejection
 */
public record RejectedEvent(long clientSequence, NewEvent event, LocalProblem problem) {
  public RejectedEvent {
    Objects.requireNonNull(event, "event");
    Objects.requireNonNull(problem, "problem");
  }
}
