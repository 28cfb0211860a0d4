package io.varve.client.localfirst;

import io.varve.client.Bytes;
import io.varve.client.Event;
import io.varve.client.FieldErasureNotice;
import io.varve.client.NewEvent;
import io.varve.client.internal.json.Json;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.TokenStreamContext;
import tools.jackson.databind.JsonNode;

/**
 * Repeats a field erasure in the buffer's copies. That needs no network, so it is atomic with
 * storing the notice. A notice that names no fields is from a restore, which has changed the events
 * before any buffer could read them.
 */
final class FieldEraser {

  private final List<List<String>> data;
  private final List<List<String>> metadata;
  private final List<String> tagNames;

  FieldEraser(FieldErasureNotice notice) {
    JsonNode fields = parse(notice.event().data()).orElseThrow().path("fields");
    data = paths(fields.path("data"));
    metadata = paths(fields.path("metadata"));
    tagNames = texts(fields.path("tagNames"));
  }

  Event erase(Event event) {
    return erase(event.toNewEvent())
        .recordedAt(
            event.position(),
            event.version(),
            event.recorded(),
            event.clientId(),
            event.bufferId(),
            event.clientSequence());
  }

  NewEvent erase(NewEvent event) {
    return event.toBuilder()
        .data(erase(event.data(), data))
        .metadata(erase(event.metadata(), metadata))
        .clearTags()
        .tags(event.tags().stream().filter(tag -> !isErased(tag)).toList())
        .build();
  }

  private boolean isErased(String tag) {
    return tagNames.stream().anyMatch(name -> tag.startsWith(name + ":"));
  }

  private static Bytes erase(Bytes payload, List<List<String>> paths) {
    Optional<String> json =
        paths.isEmpty() ? Optional.empty() : Json.compact(payload.asByteBuffer());
    if (json.isEmpty()) {
      return payload;
    }
    StringWriter text = new StringWriter();
    try (JsonParser in = Json.parser(json.get());
        JsonGenerator out = Json.generator(text)) {
      for (JsonToken token = in.nextToken(); token != null; token = in.nextToken()) {
        TokenStreamContext place =
            token.isStructStart() ? in.streamReadContext().getParent() : in.streamReadContext();
        boolean isValue = token.isStructStart() || token.isScalarValue();
        if (isValue && paths.stream().anyMatch(path -> isAt(place, path))) {
          in.skipChildren();
          out.writeNull();
        } else if (token.isNumeric()) {
          out.writeNumber(in.getString());
        } else {
          out.copyCurrentEvent(in);
        }
      }
    }
    // Escapes unpaired surrogates again.
    return Bytes.utf8(Json.compact(text.toString()));
  }

  private static boolean isAt(TokenStreamContext place, List<String> path) {
    if (place.inRoot() || path.isEmpty()) {
      return place.inRoot() && path.isEmpty();
    }
    String last = path.get(path.size() - 1);
    String name = place.inArray() ? Integer.toString(place.getCurrentIndex()) : place.currentName();
    return (last.equals("*") || last.equals(name))
        && isAt(place.getParent(), path.subList(0, path.size() - 1));
  }

  /** Whether both payloads are JSON, and differ at most where the log's has {@code null}. */
  static boolean mayBeErasedFrom(Bytes own, Bytes logged) {
    return parse(own)
        .flatMap(before -> parse(logged).map(after -> mayBeErasedFrom(before, after)))
        .orElse(false);
  }

  private static boolean mayBeErasedFrom(JsonNode own, JsonNode logged) {
    if (!logged.isContainer() || own.getNodeType() != logged.getNodeType()) {
      return logged.isNull() || own.equals(logged);
    }
    return own.size() == logged.size()
        && (own.isArray()
            ? IntStream.range(0, own.size())
                .allMatch(i -> mayBeErasedFrom(own.get(i), logged.get(i)))
            : own.properties().stream()
                .allMatch(one -> mayBeErasedFrom(one.getValue(), logged.path(one.getKey()))));
  }

  private static Optional<JsonNode> parse(Bytes json) {
    try {
      return Optional.of(Json.MAPPER.readTree(json.toByteArray()));
    } catch (JacksonException e) {
      return Optional.empty();
    }
  }

  private static List<List<String>> paths(JsonNode pointers) {
    return texts(pointers).stream()
        .map(pointer ->
            Arrays.stream(pointer.split("/", -1))
                .skip(1)
                .map(name -> name.replace("~1", "/").replace("~0", "~"))
                .toList())
        .toList();
  }

  private static List<String> texts(JsonNode array) {
    List<String> texts = new ArrayList<>();
    array.forEach(element -> texts.add(element.asString("")));
    return texts;
  }
}
