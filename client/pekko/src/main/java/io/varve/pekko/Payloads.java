package io.varve.pekko;

import io.varve.client.Bytes;
import io.varve.client.Event;
import io.varve.client.internal.json.Json;
import java.util.Base64;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.serialization.Serializer;
import org.apache.pekko.serialization.Serializers;
import org.apache.pekko.serialization.jackson.JacksonJsonSerializer;
import scala.Option;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Converts events and snapshots with Pekko's serializers. The payload has only the serializer's
 * bytes, so that other clients can read it; all else is in the event's JSON metadata.
 */
final class Payloads {
  /** The nodes' default limit. */
  static final int MAX_BYTES = 1 << 20;

  record Serialized(Bytes data, String contentType, ObjectNode metadata) {}

  private final Serialization serialization;

  Payloads(ActorSystem system) {
    serialization = SerializationExtension.get(system);
  }

  /** Serializes a value, and Pekko's optional metadata about it. */
  Serialized serialize(Object value, Option<Object> about) {
    Serializer serializer = serialization.findSerializerFor(value);
    byte[] data = serialization.serialize(value).get();
    ObjectNode metadata =
        Json.MAPPER
            .createObjectNode()
            .put("serializerId", serializer.identifier())
            .put("serializerManifest", Serializers.manifestFor(serializer, value));
    if (about.isDefined()) {
      Serialized nested = serialize(about.get(), Option.empty());
      metadata.set(
          "pekkoMetadata",
          nested
              .metadata()
              .put("data", Base64.getEncoder().encodeToString(nested.data().toByteArray())));
    }
    boolean byJackson = serializer instanceof JacksonJsonSerializer;
    byte[] stored = byJackson ? uncompressed((JacksonJsonSerializer) serializer, data) : data;
    // Another serializer's number or text may only look like JSON.
    boolean mayBeJson = byJackson || (stored.length > 0 && (stored[0] == '{' || stored[0] == '['));
    return new Serialized(
        Bytes.wrap(stored),
        mayBeJson && isJson(stored) ? "application/json" : "application/octet-stream",
        metadata);
  }

  Object deserialize(byte[] data, JsonNode metadata) {
    return serialization
        .deserialize(
            data,
            metadata.get("serializerId").asInt(),
            metadata.get("serializerManifest").asString())
        .get();
  }

  /**
   * Whether a deserialized copy has the value of the original. Bytes decide only for a class
   * without a usable {@code equals}, because they cannot show what the serializer omits.
   */
  boolean isSame(Object copy, Object original) {
    if (copy.equals(original)) {
      return true;
    }
    Serialized serialized = serialize(copy, Option.empty());
    return !copy.equals(deserialize(serialized.data().toByteArray(), serialized.metadata()))
        && serialized.equals(serialize(original, Option.empty()));
  }

  Option<Object> pekkoMetadata(JsonNode metadata) {
    JsonNode nested = metadata.get("pekkoMetadata");
    return nested == null
        ? Option.empty()
        : Option.apply(
            deserialize(Base64.getDecoder().decode(nested.get("data").asString()), nested));
  }

  /** Parses the metadata of an event that has a serialized value. */
  static JsonNode metadata(Event event) {
    JsonNode metadata = parse(event.metadata());
    if (!metadata.has("serializerId") || !metadata.has("serializerManifest")) {
      throw new IllegalStateException(
          "version %d of '%s' was not written by Pekko: its metadata names no serializer"
              .formatted(event.version(), event.source()));
    }
    return metadata;
  }

  /** Returns a missing node for anything but JSON. */
  static JsonNode parse(Bytes json) {
    try {
      return Json.MAPPER.readTree(json.toByteArray());
    } catch (JacksonException notJson) {
      return Json.MAPPER.missingNode();
    }
  }

  /** Pekko compresses JSON above 32 KiB by default, and also reads it uncompressed. */
  private static byte[] uncompressed(JacksonJsonSerializer serializer, byte[] data) {
    byte[] plain = serializer.decompress(data);
    return plain.length <= MAX_BYTES ? plain : data;
  }

  private static boolean isJson(byte[] data) {
    try (JsonParser parser = Json.MAPPER.createParser(data)) {
      parser.nextToken();
      return parser.skipChildren().nextToken() == null;
    } catch (JacksonException notJson) {
      return false;
    }
  }
}
