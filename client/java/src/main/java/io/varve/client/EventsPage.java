package io.varve.client;

import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * One page of a read with a limit.
 *
 * <p>If {@code next} is empty, the events are complete up to {@code head}, so a subscription or
 * concurrency scope that starts after it misses nothing.
 *
 * @param events the events, in the requested order
 * @param head the head at which the page was read; later events are excluded
 * @param next the options for the next page, which is read at this head or a newer one; empty if
 *     this is the last page
 */
public record EventsPage(List<Event> events, long head, Optional<ReadOptions> next) {
  public EventsPage {
    events = List.copyOf(events);
    Objects.requireNonNull(next, "next");
  }
}
