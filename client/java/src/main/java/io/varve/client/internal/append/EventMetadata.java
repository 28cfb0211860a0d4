package io.varve.client.internal.append;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.varve.client.AppendRequest;
import io.varve.client.Bytes;
import io.varve.client.NewEvent;
import io.varve.client.internal.api.TimerEvents;
import io.varve.client.internal.json.Json;
import java.nio.charset.CharacterCodingException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.io.JsonStringEncoder;

/** Reads and adds top-level strings in the JSON metadata of events. */
final class EventMetadata {

  /** The log's default limit. */
  private static final int MAX_METADATA_BYTES = 16 << 10;

  /** Leaves space within the log's 4 MiB for framing, conditions and 4,096 traceparents. */
  private static final int MAX_CONTENT_BYTES = 3 << 20;

  private EventMetadata() {}

  /** Whether a request is too close to the log's limit for optional metadata. */
  static boolean isLarge(AppendRequest request) {
    return Stream.concat(
                request.events().stream(),
                request.timers().stream().flatMap(timer -> timer.newEvent().stream()))
            .mapToLong(EventMetadata::contentBytes)
            .sum()
        > MAX_CONTENT_BYTES;
  }

  /** Changes the metadata of each event, also those of timers. */
  static AppendRequest map(AppendRequest request, UnaryOperator<Bytes> change) {
    UnaryOperator<NewEvent> changed =
        event -> event.toBuilder().metadata(change.apply(event.metadata())).build();
    return new AppendRequest(
        request.events().stream().map(changed).toList(),
        request.conditions(),
        request.identity(),
        request.deadline(),
        request.recorded(),
        request.reaction(),
        request.timers().stream().map(timer -> TimerEvents.map(timer, changed)).toList(),
        request.shares());
  }

  /**
   * Adds a member, unless the metadata has it, is full, or is not an object. Splices the text,
   * because rewriting it could change numbers, escapes and spacing.
   */
  static Bytes add(Bytes metadata, String name, String value) {
    Bytes object = metadata.isEmpty() ? Bytes.utf8("{}") : metadata;
    Optional<Map<String, String>> members = members(object);
    if (members.isEmpty() || members.get().containsKey(name)) {
      return metadata;
    }
    String escaped = new String(JsonStringEncoder.getInstance().quoteAsCharArray(value));
    String member = (members.get().isEmpty() ? "\"" : ",\"") + name + "\":\"" + escaped + "\"";
    StringBuilder text = new StringBuilder(object.toUtf8());
    Bytes added = Bytes.utf8(text.insert(text.lastIndexOf("}"), member).toString());
    return added.size() > MAX_METADATA_BYTES ? metadata : added;
  }

  /** Returns a member; empty if it is absent or not a string. */
  static String read(Bytes metadata, String name) {
    return metadata.isEmpty() ? "" : members(metadata).orElse(Map.of()).getOrDefault(name, "");
  }

  /**
   * Returns the members, with "" for other values than strings; empty unless the bytes are one JSON
   * object in UTF-8.
   */
  private static Optional<Map<String, String>> members(Bytes metadata) {
    try (JsonParser json =
        Json.parser(UTF_8.newDecoder().decode(metadata.asByteBuffer()).toString())) {
      if (json.nextToken() != JsonToken.START_OBJECT) {
        return Optional.empty();
      }
      Map<String, String> members = new HashMap<>();
      for (String name = json.nextName(); name != null; name = json.nextName()) {
        members.put(name, json.nextToken() == JsonToken.VALUE_STRING ? json.getString() : "");
        json.skipChildren();
      }
      return json.nextToken() == null ? Optional.of(members) : Optional.empty();
    } catch (CharacterCodingException | JacksonException notJson) {
      return Optional.empty();
    }
  }

  private static long contentBytes(NewEvent event) {
    String names =
        String.join(
            "",
            event.source(),
            event.type(),
            event.sourceType(),
            event.streamType(),
            event.streamId(),
            event.key(),
            event.contentType(),
            event.id(),
            String.join("", event.tags()));
    return (long) names.getBytes(UTF_8).length + event.data().size() + event.metadata().size();
  }
}
