package io.varve.client;

import java.time.Instant;

/**
 * A {@link Timer} that has not fired yet.
 *
 * @param position the position of the record that set it. Timers of one due time fire in this order
 * @param event the event that it will append, with the timer's source
 */
public record PendingTimer(String name, Instant due, long position, NewEvent event) {}
