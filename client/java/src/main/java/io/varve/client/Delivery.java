package io.varve.client;

import io.varve.client.internal.append.CausationMetadata;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * A batch of one source's events, in order, for one consumer of a group.
 *
 * @param number increases with every delivery of the group, even across leader changes and
 *     restores, so it can serve as a fencing token
 * @param group the {@linkplain Group#id id} of the group
 * @param log the name of the events' log
 * @param events at least one. A {@linkplain Event#isMissing gap marker} replaces events that
 *     expired unacknowledged
 * @param attempt the number of times the first event has failed, plus 1
 */
public record Delivery(long number, UUID group, String log, List<Event> events, int attempt) {
  public Delivery {
    events = List.copyOf(events);
  }

  /**
   * Returns the key that deduplicates a reaction to the event; empty for a gap marker without a
   * source.
   */
  public Optional<Reaction> reactionTo(Event event) {
    return event.source().isEmpty()
        ? Optional.empty()
        : Optional.of(
            CausationMetadata.withCause(
                new Reaction(group, log, event.source(), event.version()), log, event));
  }
}
