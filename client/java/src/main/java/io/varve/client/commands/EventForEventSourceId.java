package io.varve.client.commands;

import java.util.Objects;

/**
 * An event with an explicit source, which overrides the command's. In {@code handle()}, prefer
 * {@link Effect#append}.
 *
 * @param eventSourceId the event source
 * @param event the event
 */
public record EventForEventSourceId(EventSourceId eventSourceId, Object event) {
  public EventForEventSourceId {
    Objects.requireNonNull(eventSourceId, "eventSourceId");
    Objects.requireNonNull(event, "event");
  }

  /** An event for an event source. */
  public static EventForEventSourceId of(EventSourceId eventSourceId, Object event) {
    return new EventForEventSourceId(eventSourceId, event);
  }
}
