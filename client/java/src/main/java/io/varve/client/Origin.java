package io.varve.client;

import java.util.List;
import java.util.Objects;

/**
 * Identifies a run (batch) of local-first events by writer and sequence numbers. Runs may be resent
 * and split freely: each number commits once and in order.
 *
 * <p>Sequence numbers are contiguous from 1 per client and buffer, and are never reused. Starting
 * at {@code firstSequence}, a run uses one number per event or void, at most 4,096. Its events get
 * the numbers that are not voids, in order.
 *
 * @param clientId the client, 1 to 512 bytes of UTF-8
 * @param bufferId the client's buffer, 1 to 512 bytes of UTF-8; a new local store gets a new id
 * @param firstSequence the number of the run's first event or void, from 1
 * @param voids numbers consumed without an event, ascending, so that a permanently rejected event
 *     does not block its buffer
 */
public record Origin(String clientId, String bufferId, long firstSequence, List<Long> voids)
    implements AppendRequest.Identity {

  public Origin {
    Objects.requireNonNull(clientId, "clientId");
    Objects.requireNonNull(bufferId, "bufferId");
    voids = List.copyOf(voids);
    if (clientId.isEmpty() || bufferId.isEmpty()) {
      throw new IllegalArgumentException("an origin needs a client id and a buffer id");
    }
    if (firstSequence < 1) {
      throw new IllegalArgumentException("sequence numbers begin at 1: " + firstSequence);
    }
    long before = firstSequence - 1;
    for (long number : voids) {
      if (number <= before) {
        throw new IllegalArgumentException(
            "voids must be ascending and at least " + firstSequence + ": " + voids);
      }
      before = number;
    }
  }

  /** A run without voids. */
  public static Origin of(String clientId, String bufferId, long firstSequence) {
    return new Origin(clientId, bufferId, firstSequence, List.of());
  }
}
