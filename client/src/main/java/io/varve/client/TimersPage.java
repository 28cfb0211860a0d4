package io.varve.client;

import java.util.List;
import java.util.Optional;

/**
 * A page of pending timers, soonest first.
 *
 * @param head the head at which the page was read
 * @param next the options for the next page; empty on the last page
 */
public record TimersPage(List<PendingTimer> timers, long head, Optional<ListTimersOptions> next) {
  public TimersPage {
    timers = List.copyOf(timers);
  }
}
