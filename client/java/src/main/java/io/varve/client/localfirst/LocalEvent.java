package io.varve.client.localfirst;

import io.varve.client.Bytes;
import io.varve.client.Event;
import io.varve.client.NewEvent;
import java.util.Objects;
import java.util.Optional;

/**
 * An event in a {@link LocalSource}: either pulled from the log, or appended to this buffer and not
 * yet pulled back.
 *
 * @param event the event as appended
 * @param recorded the event as recorded in the log, with its position; empty until it is pulled
 * @param clientId the local-first client that wrote the event; empty for other writers
 * @param bufferId that client's buffer id; empty for other writers
 * @param clientSequence the sequence number in that buffer, starting at 1; 0 for other writers
 */
public record LocalEvent(
    NewEvent event,
    Optional<Event> recorded,
    String clientId,
    String bufferId,
    long clientSequence) {

  public LocalEvent {
    Objects.requireNonNull(event, "event");
    Objects.requireNonNull(recorded, "recorded");
    Objects.requireNonNull(clientId, "clientId");
    Objects.requireNonNull(bufferId, "bufferId");
  }

  static LocalEvent of(Event event) {
    return new LocalEvent(
        event.toNewEvent(),
        Optional.of(event),
        event.clientId(),
        event.bufferId(),
        event.clientSequence());
  }

  /** Returns whether this is a local event that has not been pulled back from the log yet. */
  public boolean pending() {
    return recorded.isEmpty();
  }

  /** The event type. */
  public String type() {
    return event.type();
  }

  /** Returns the key of the entity that the event overwrites in its source; empty if none. */
  public String key() {
    return event.key();
  }

  /** Returns whether the event removes its key. */
  public boolean tombstone() {
    return event.tombstone();
  }

  /** The payload. */
  public Bytes data() {
    return event.data();
  }
}
