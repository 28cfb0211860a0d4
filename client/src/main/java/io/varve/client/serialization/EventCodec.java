package io.varve.client.serialization;

import io.varve.client.Bytes;
import io.varve.client.Event;
import io.varve.client.NewEvent;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Makes events of objects and objects of events. Immutable and thread-safe.
 *
 * <p>The object's class gives the event type ({@link EventTypes}), a serializer the payload and its
 * content type. The generation stands in the event's metadata, a JSON object, as the number {@code
 * eventGeneration}; where there is none the generation is 1, so events of other writers need not
 * know of it. The event type's name is the same for all generations: filters and scopes by event
 * type are not affected by a new one.
 *
 * <p>The log keeps an event for ever, so each is read back when it is written, and refused if that
 * fails. With {@link JsonEventSerializer#standard()} it must also come back with the same values.
 */
public final class EventCodec {

  private final EventTypes types;
  private final List<EventSerializer> serializers;
  private final boolean lenient;

  private EventCodec(EventTypes types, List<EventSerializer> serializers, boolean lenient) {
    this.types = Objects.requireNonNull(types, "types");
    this.serializers = List.copyOf(serializers);
    this.lenient = lenient;
  }

  /** Reads and writes these event types as JSON. */
  public static EventCodec json(EventTypes types) {
    return of(types, JsonEventSerializer.standard());
  }

  /**
   * Reads and writes these event types by a serializer of the caller's.
   *
   * @param writer writes events, and reads those of its content type or of none
   * @param readers read events of other content types, for what an earlier version of the program
   *     has written
   * @throws IllegalArgumentException if two serializers have the same content type
   */
  public static EventCodec of(
      EventTypes types, EventSerializer writer, EventSerializer... readers) {
    List<EventSerializer> all = new ArrayList<>();
    all.add(writer);
    for (EventSerializer reader : readers) {
      if (all.stream().anyMatch(other -> sameMediaType(other, reader.contentType()))) {
        throw new IllegalArgumentException(
            "two serializers have the content type " + reader.contentType());
      }
      all.add(reader);
    }
    return new EventCodec(types, all, false);
  }

  /**
   * The same codec without its checks, for a program that relies on their absence: events are not
   * read back, those of a registered type that nothing reads are left raw by {@link #decodeOrThrow}
   * and left out by {@link #value}, and {@link JsonEventSerializer#lenient()} stands in for the
   * standard one. A newer generation is still an error.
   */
  public EventCodec lenient() {
    List<EventSerializer> tolerant = new ArrayList<>(serializers);
    tolerant.replaceAll(
        one -> one == JsonEventSerializer.standard() ? JsonEventSerializer.lenient() : one);
    return new EventCodec(types, tolerant, true);
  }

  /** The event types it knows. */
  public EventTypes types() {
    return types;
  }

  /**
   * An event with type, payload, content type and metadata set.
   *
   * @param value an object of an event type, or an {@link EventWith}
   * @throws IllegalArgumentException if the object's class is no event type
   * @throws EventSerializationException if the object cannot be written, or not be read back
   */
  public NewEvent.Builder encode(String source, Object value) {
    return encode(source, value, Map.of());
  }

  /**
   * An event with type, payload, content type and metadata set.
   *
   * @param metadata the application's own metadata, such as a correlation id; becomes a JSON object
   * @throws IllegalArgumentException if the object's class is no event type, or the metadata has
   *     the entry {@code eventGeneration}
   * @throws EventSerializationException if the object cannot be written, or not be read back
   */
  public NewEvent.Builder encode(String source, Object value, Map<String, String> metadata) {
    if (value instanceof EventWith with) {
      Map<String, String> all = new LinkedHashMap<>(with.metadata());
      all.putAll(metadata);
      return encode(source, with.event(), all)
          .key(with.key())
          .tombstone(with.tombstone())
          .tags(with.tags());
    }
    EventTypeId id = types.idOf(value.getClass());
    EventSerializer writer = serializers.get(0);
    Bytes data;
    try {
      data = writer.serialize(value);
    } catch (Exception e) {
      throw new EventSerializationException(
          "a " + value.getClass().getName() + " cannot be written: " + e.getMessage(), e);
    }
    if (!lenient) {
      readBack(value, id, data);
    }
    return NewEvent.builder(source, id.name())
        .contentType(writer.contentType())
        .data(data)
        .metadata(GenerationMetadata.write(id.generation(), metadata));
  }

  private void readBack(Object value, EventTypeId id, Bytes data) {
    EventSerializer writer = serializers.get(0);
    try {
      if (types.knows(id.name()) && types.classOf(id).isEmpty()) {
        throw new IllegalArgumentException(
            id + " is not registered, as other generations are: add it to the EventTypes");
      }
      Object read =
          Objects.requireNonNull(writer.deserialize(data, value.getClass()), "it is read as null");
      if (writer == JsonEventSerializer.standard()) {
        Optional<String> difference = ReadBack.difference(value, read);
        if (difference.isPresent()) {
          throw new IllegalArgumentException(value.getClass().getSimpleName() + difference.get());
        }
      }
      types.upcast(id, read);
    } catch (Exception e) {
      throw new EventSerializationException(
          "a "
              + value.getClass().getName()
              + " is not written, because it could not be read back: "
              + e.getMessage(),
          e);
    }
  }

  /**
   * The event as an object of its type's newest registered generation, or raw.
   *
   * <p>An event that comes raw is easily taken for none. Whoever decides or computes by what it
   * reads uses {@link #decodeOrThrow}.
   *
   * @throws EventSerializationException if the event's type is registered and its payload or its
   *     generation cannot be read
   */
  public DecodedEvent decode(Event event) {
    if (!types.knows(event.type())) {
      return new DecodedEvent.Unknown(event, DecodedEvent.Reason.TYPE_NOT_REGISTERED);
    }
    try {
      DecodedEvent decoded = read(event);
      if (decoded instanceof DecodedEvent.Known) {
        return decoded;
      }
      Optional<EventTypes.NewerReader<Object>> own = ownReader(event);
      Optional<Object> value = own.isPresent() ? own.get().read(event) : Optional.empty();
      return value.isPresent() ? new DecodedEvent.Known(event, value.get()) : decoded;
    } catch (Exception e) {
      throw unreadable(event, e.getMessage(), e);
    }
  }

  /**
   * Like {@link #decode}, for whoever decides or computes by the event: one of a registered type
   * that cannot be read is an error, unless {@link EventTypes.Builder#readNewer} or {@link
   * EventTypes.Builder#readOthers} says what becomes of it. Event types that are not registered,
   * and tombstones without a payload, come raw.
   *
   * @throws NewerEventException if the event's type is registered, and its generation is newer than
   *     every registered one
   * @throws EventSerializationException if it is older than every registered one, or no serializer
   *     reads its content type; else as {@link #decode}
   */
  public DecodedEvent decodeOrThrow(Event event) {
    DecodedEvent decoded = decode(event);
    if (decoded instanceof DecodedEvent.Unknown unknown
        && unknown.reason() != DecodedEvent.Reason.TOMBSTONE) {
      requireMayStayRaw(unknown);
    }
    return decoded;
  }

  /**
   * The event's object, for whoever has no use for raw events. Empty if its type is not registered,
   * or the program's own reader says so.
   *
   * @throws EventSerializationException as {@link #decodeOrThrow}, and for a tombstone that lacks
   *     the payload that its class needs
   */
  public Optional<Object> value(Event event) {
    DecodedEvent decoded = decode(event);
    if (decoded instanceof DecodedEvent.Unknown unknown) {
      requireMayStayRaw(unknown);
      return Optional.empty();
    }
    return Optional.of(((DecodedEvent.Known) decoded).value());
  }

  private void requireMayStayRaw(DecodedEvent.Unknown unknown) {
    Event event = unknown.event();
    if (!types.knows(event.type()) || ownReader(event).isPresent()) {
      return;
    }
    if (isNewer(event)) {
      throw new NewerEventException(event, generation(event), types.newest(event.type()));
    }
    if (!lenient) {
      String why =
          switch (unknown.reason()) {
            case TOMBSTONE -> "it is a tombstone without a payload: handle raw events";
            case CONTENT_TYPE_NOT_READ ->
                "no serializer reads '" + event.contentType() + "': give the codec one";
            default ->
                "its generation "
                    + generation(event)
                    + " is not registered: add its class and an upcaster";
          };
      throw unreadable(
          event, why + ", or register a reader with EventTypes.Builder.readOthers", null);
    }
  }

  private Optional<EventTypes.NewerReader<Object>> ownReader(Event event) {
    return isNewer(event) ? types.readerOfNewer(event.type()) : types.readerOfOthers(event.type());
  }

  private boolean isNewer(Event event) {
    return !isBareTombstone(event) && generation(event) > types.newest(event.type());
  }

  private static boolean isBareTombstone(Event event) {
    return event.tombstone() && event.data().isEmpty();
  }

  private static int generation(Event event) {
    return GenerationMetadata.read(event.metadata());
  }

  private static EventSerializationException unreadable(
      Event event, @Nullable String why, @Nullable Exception cause) {
    return new EventSerializationException(
        "the "
            + event.type()
            + " at position "
            + event.position()
            + " (source '"
            + event.source()
            + "', version "
            + event.version()
            + ") cannot be read: "
            + why,
        cause);
  }

  private DecodedEvent read(Event event) throws Exception {
    if (isBareTombstone(event)) {
      return new DecodedEvent.Unknown(event, DecodedEvent.Reason.TOMBSTONE);
    }
    EventTypeId id = new EventTypeId(event.type(), generation(event));
    // Before the content type is looked at: another generation may have changed that too.
    Optional<Class<?>> type = types.classOf(id);
    if (type.isEmpty()) {
      return new DecodedEvent.Unknown(event, DecodedEvent.Reason.GENERATION_NOT_REGISTERED);
    }
    Optional<EventSerializer> reader = reader(event.contentType());
    if (reader.isEmpty()) {
      return new DecodedEvent.Unknown(event, DecodedEvent.Reason.CONTENT_TYPE_NOT_READ);
    }
    Object value = reader.get().deserialize(event.data(), type.get());
    if (value == null) {
      throw new IllegalArgumentException("the payload is null");
    }
    return new DecodedEvent.Known(event, types.upcast(id, value));
  }

  /** One for the content type itself, else for its syntax: {@code …+json} is JSON (RFC 6839). */
  private Optional<EventSerializer> reader(String contentType) {
    if (contentType.isEmpty()) {
      return Optional.of(serializers.get(0));
    }
    for (EventSerializer serializer : serializers) {
      if (sameMediaType(serializer, contentType)) {
        return Optional.of(serializer);
      }
    }
    String media = mediaType(contentType);
    int syntax = media.equalsIgnoreCase("text/json") ? media.indexOf('/') : media.lastIndexOf('+');
    return syntax < 0 ? Optional.empty() : reader("application/" + media.substring(syntax + 1));
  }

  /** Media types are compared without parameters, whatever the case. */
  private static boolean sameMediaType(EventSerializer serializer, String contentType) {
    String own = serializer.contentType();
    return own.equals(contentType) || mediaType(own).equalsIgnoreCase(mediaType(contentType));
  }

  private static String mediaType(String contentType) {
    int parameters = contentType.indexOf(';');
    return (parameters < 0 ? contentType : contentType.substring(0, parameters)).strip();
  }
}
