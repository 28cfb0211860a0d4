package io.varve.client.serialization;

import io.varve.client.Bytes;

/**
 * Turns an event object into a payload and back. {@link JsonEventSerializer} is the default; an
 * application may have its own. Implementations are thread-safe.
 */
public interface EventSerializer {

  /**
   * The media type of the payloads, such as {@code application/json}. It is stored with each event
   * and chooses the serializer when reading.
   */
  String contentType();

  /** Serializes an event object. Exceptions are wrapped in {@link EventSerializationException}. */
  Bytes serialize(Object event) throws Exception;

  /**
   * Deserializes a payload. Exceptions are wrapped in {@link EventSerializationException}.
   *
   * @param type the class registered for the event type and generation
   */
  <T> T deserialize(Bytes data, Class<T> type) throws Exception;
}
