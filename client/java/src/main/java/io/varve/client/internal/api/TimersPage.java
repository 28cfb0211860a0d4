package io.varve.client.internal.api;

import io.varve.client.Logs;
import io.varve.client.PendingTimer;
import java.util.List;
import java.util.Optional;

/**
 * A page of pending timers, soonest first.
 *
 * @param head the head at which the page was read
 * @param next the options for the next page; empty on the last page
 * @param paused whether the log's timers are {@linkplain Logs#pauseTimers paused}
 */
public record TimersPage(
    List<PendingTimer> timers, long head, Optional<ListTimersOptions> next, boolean paused) {
  public TimersPage {
    timers = List.copyOf(timers);
  }
}
