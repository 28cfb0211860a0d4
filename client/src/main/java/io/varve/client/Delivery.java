package io.varve.client;

import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Events of one source, in order, for one consumer of a group.
 *
 * @param number greater than that of each earlier delivery of the group, also across leaders and
 *     restores: another system can refuse a consumer that comes with a lower one
 * @param group the {@linkplain Group#id id} of the group
 * @param log the name of the events' log
 * @param events at least one. One that {@linkplain Event#isMissing is missing} stands for events
 *     that expired unacknowledged
 * @param attempt 1 more than how often the first event has failed
 */
public record Delivery(long number, UUID group, String log, List<Event> events, int attempt) {
  public Delivery {
    events = List.copyOf(events);
  }

  /**
   * What makes a reaction to one of its events land once; empty for word of expired events that has
   * no source.
   */
  public Optional<Reaction> reactionTo(Event event) {
    return event.source().isEmpty()
        ? Optional.empty()
        : Optional.of(new Reaction(group, log, event.source(), event.version()));
  }
}
