package io.varve.client.serialization;

import io.varve.client.Event;
import java.util.Objects;
import java.util.Optional;

/** An event that was read: as an object, or raw if this program does not know it. */
public sealed interface DecodedEvent {

  /** The event as the log holds it. */
  Event event();

  /**
   * The object, if the event is known and of this class.
   *
   * @throws EventSerializationException if the event has the class's event type, but came raw
   *     because the class is not registered
   */
  default <T> Optional<T> as(Class<T> type) {
    if (this instanceof Unknown unknown
        && unknown.reason() == Reason.TYPE_NOT_REGISTERED
        && EventTypes.isNamed(type, event().type())) {
      throw new EventSerializationException(
          "the "
              + event().type()
              + " at position "
              + event().position()
              + " is asked for as "
              + type.getName()
              + ", which is not registered: add it to the EventTypes",
          null);
    }
    return this instanceof Known known && type.isInstance(known.value())
        ? Optional.of(type.cast(known.value()))
        : Optional.empty();
  }

  /**
   * An event of a registered type.
   *
   * @param event the event as the log holds it
   * @param value the object, of the newest registered generation
   */
  record Known(Event event, Object value) implements DecodedEvent {
    public Known {
      Objects.requireNonNull(event, "event");
      Objects.requireNonNull(value, "value");
    }
  }

  /**
   * An event that this program has no class for. Nothing of it is lost: it is here raw.
   *
   * @param event the event as the log holds it
   * @param reason why there is no object
   */
  record Unknown(Event event, Reason reason) implements DecodedEvent {
    public Unknown {
      Objects.requireNonNull(event, "event");
      Objects.requireNonNull(reason, "reason");
    }
  }

  /** Why an event is delivered raw. */
  enum Reason {
    /** No class is registered for its event type. */
    TYPE_NOT_REGISTERED,
    /**
     * Its event type is registered, its generation is not: it is newer than this program, or older
     * than every upcaster. {@link EventCodec#decodeOrThrow}, and with it decisions, typed handlers
     * and aggregates, give such an event only if the program says so.
     */
    GENERATION_NOT_REGISTERED,
    /** No serializer reads its content type. */
    CONTENT_TYPE_NOT_READ,
    /** It removes its key, and has no payload. */
    TOMBSTONE
  }
}
