package io.varve.client.internal.json;

import io.varve.client.Bytes;
import io.varve.client.Event;
import io.varve.client.NewEvent;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/**
 * The JSON form of events.
 *
 * <p>Unset labels are omitted. A JSON payload (judged by its content type, or by its text if it has
 * none) is written minified as {@code data}; any other as {@code dataBase64}. Metadata is treated
 * the same way.
 */
public final class EventJson {

  /** Fields that the log assigns; ignored when parsing an event to append. */
  private static final Set<String> LOG_ASSIGNED_FIELDS =
      Set.of("position", "version", "recorded", "clientId", "bufferId", "clientSeq");

  /** Parsers read 1,000 levels; the event, and an array around it, take some of them. */
  private static final int MAX_EXPORTED_DEPTH = 990;

  /** Above any log's limit; bounds the memory used per line. */
  private static final int MAX_TAGS = 65_536;

  private EventJson() {}

  /** Writes a recorded event on one line. JSON payloads lose their whitespace. */
  public static String write(Event event) {
    return write(event, false);
  }

  /**
   * Writes a recorded event on one line so that {@link #read} restores its payload and metadata
   * byte for byte. JSON that would not round-trip (whitespace, escapes) is written as base64.
   */
  public static String writeExactly(Event event) {
    return write(event, true);
  }

  private static String write(Event event, boolean exactly) {
    return Json.object(out -> writeFields(out, event, exactly));
  }

  static void writeFields(JsonGenerator out, Event event, boolean exactly) {
    out.writeNumberProperty("position", event.position());
    out.writeStringProperty("source", event.source());
    out.writeNumberProperty("version", event.version());
    out.writeStringProperty("type", event.type());
    writeLabelsAndContent(out, event.toNewEvent(), exactly);
    out.writeStringProperty("recorded", Json.time(event.recorded()));
    Json.label(out, "id", event.id());
    Json.label(out, "clientId", event.clientId());
    Json.label(out, "bufferId", event.bufferId());
    if (event.clientSequence() != 0) {
      out.writeNumberProperty("clientSeq", event.clientSequence());
    }
  }

  /** Writes a new event on one line so that {@link #read} restores it byte for byte. */
  public static String writeExactly(NewEvent event) {
    return Json.object(out -> writeFields(out, event, true));
  }

  static void writeFields(JsonGenerator out, NewEvent event, boolean exactly) {
    out.writeStringProperty("source", event.source());
    out.writeStringProperty("type", event.type());
    writeLabelsAndContent(out, event, exactly);
    Json.label(out, "id", event.id());
  }

  private static void writeLabelsAndContent(JsonGenerator out, NewEvent event, boolean exactly) {
    Json.label(out, "sourceType", event.sourceType());
    Json.label(out, "streamType", event.streamType());
    Json.label(out, "streamId", event.streamId());
    Json.labels(out, "tags", event.tags());
    Json.label(out, "key", event.key());
    if (event.tombstone()) {
      out.writeBooleanProperty("tombstone", true);
    }
    bytes(out, "data", event.data(), event.contentType(), exactly);
    Json.label(out, "contentType", event.contentType());
    bytes(out, "metadata", event.metadata(), "", exactly);
    if (event.occurred().isPresent()) {
      out.writeStringProperty("occurred", event.occurred().get().toString());
    }
  }

  /** Returns the payload as minified JSON; empty if it is not JSON. */
  public static Optional<String> json(Bytes bytes, String contentType) {
    return isJson(contentType) ? Json.compact(bytes.asByteBuffer()) : Optional.empty();
  }

  /**
   * Parses an event to append. Fields that the log assigns, such as the position, are ignored, so
   * the output of a read can be appended again.
   *
   * @throws JsonSyntaxException if the text is not exactly one event; the message names the field
   */
  public static NewEvent read(String json) {
    return read(json, false).event();
  }

  /**
   * Parses the output of {@link #write} or {@link #writeExactly(Event)}.
   *
   * @throws JsonSyntaxException if the text is not exactly one recorded event; the message names
   *     the field
   */
  public static Event readRecorded(String json) {
    return read(json, true).recorded();
  }

  private static Reader read(String json, boolean recorded) {
    try (JsonParser in = Json.parser(json)) {
      if (in.nextToken() != JsonToken.START_OBJECT) {
        throw new JsonSyntaxException("an event must be a JSON object");
      }
      Reader reader = new Reader(in, recorded);
      reader.read();
      if (in.nextToken() != null) {
        throw new JsonSyntaxException("unexpected content after the event");
      }
      return reader;
    } catch (JacksonException e) {
      throw new JsonSyntaxException(Json.mistake(e));
    }
  }

  /**
   * Extracts the position from a serialized event.
   *
   * @throws JsonSyntaxException if the text is malformed or has no position
   */
  public static long position(String json) {
    try (JsonParser in = Json.parser(json)) {
      if (in.nextToken() == JsonToken.START_OBJECT) {
        while (in.nextToken() == JsonToken.PROPERTY_NAME) {
          boolean found = in.currentName().equals("position");
          if (in.nextToken() == JsonToken.VALUE_NUMBER_INT && found && in.getLongValue() >= 1) {
            return in.getLongValue();
          }
          in.skipChildren();
        }
      }
      throw new JsonSyntaxException("it has no position");
    } catch (JacksonException e) {
      throw new JsonSyntaxException(Json.mistake(e));
    }
  }

  /** Returns whether the media type is JSON or empty, in which case the payload may be JSON. */
  public static boolean isJson(String contentType) {
    String type = contentType.split(";", 2)[0].strip().toLowerCase(Locale.ROOT);
    return type.isEmpty() || type.equals("application/json") || type.endsWith("+json");
  }

  private static void bytes(
      JsonGenerator out, String name, Bytes bytes, String contentType, boolean exactly) {
    if (bytes.isEmpty()) {
      return;
    }
    Optional<String> json =
        json(bytes, contentType).filter(text -> !exactly || isReadBack(name, text, bytes));
    if (json.isPresent()) {
      out.writeName(name);
      out.writeRawValue(json.get());
    } else {
      out.writeStringProperty(
          name + "Base64", Base64.getEncoder().encodeToString(bytes.toByteArray()));
    }
  }

  /**
   * Whether the JSON round-trips. Metadata of {@code null} reads as absent, and parsers reject deep
   * nesting.
   */
  private static boolean isReadBack(String name, String json, Bytes bytes) {
    return Bytes.utf8(json).equals(bytes)
        && !(name.equals("metadata") && json.equals("null"))
        && !Json.isDeeperThan(json, MAX_EXPORTED_DEPTH);
  }

  /** Reads one event's fields. */
  private static final class Reader {
    private final JsonParser in;
    private final boolean ofTheLog;
    private final Set<String> seen = new HashSet<>();
    private final NewEvent.Builder event = NewEvent.builder("", "");
    private long position;
    private long version;
    private Instant recorded = Instant.EPOCH;
    private String clientId = "";
    private String bufferId = "";
    private long clientSequence;

    /** Parses the log-assigned fields if {@code ofTheLog} is set, and skips them otherwise. */
    Reader(JsonParser in, boolean ofTheLog) {
      this.in = in;
      this.ofTheLog = ofTheLog;
    }

    NewEvent event() {
      return event.build();
    }

    Event recorded() {
      return event().recordedAt(position, version, recorded, clientId, bufferId, clientSequence);
    }

    void read() {
      while (in.nextToken() != JsonToken.END_OBJECT) {
        String field = in.currentName();
        if (!seen.add(field)) {
          throw new JsonSyntaxException("field '" + field + "' appears twice");
        }
        in.nextToken();
        boolean mayBeNull = field.equals("data") || (ofTheLog && field.equals("metadata"));
        if (in.currentToken() == JsonToken.VALUE_NULL && !mayBeNull) {
          throw new JsonSyntaxException("field '" + field + "' is null: leave it out instead");
        }
        field(field);
      }
      require("source");
      require("type");
      exclude("data");
      exclude("metadata");
      if (ofTheLog) {
        require("position");
        require("version");
        require("recorded");
      }
    }

    private void field(String field) {
      switch (field) {
        case "source" -> event.source(text(field));
        case "type" -> event.type(text(field));
        case "sourceType" -> event.sourceType(text(field));
        case "streamType" -> event.streamType(text(field));
        case "streamId" -> event.streamId(text(field));
        case "tags" -> event.tags(texts(field));
        case "key" -> event.key(text(field));
        case "tombstone" -> event.tombstone(truth(field));
        case "data" -> event.data(Bytes.utf8(value()));
        case "dataBase64" -> event.data(base64(field));
        case "contentType" -> event.contentType(text(field));
        case "metadata" -> event.metadata(Bytes.utf8(value()));
        case "metadataBase64" -> event.metadata(base64(field));
        case "occurred" -> event.occurred(time(field));
        case "id" -> event.id(text(field));
        default -> {
          if (!LOG_ASSIGNED_FIELDS.contains(field)) {
            throw new JsonSyntaxException("an event has no field '" + field + "'");
          }
          if (ofTheLog) {
            logsOwn(field);
          } else {
            in.skipChildren();
          }
        }
      }
    }

    private void logsOwn(String field) {
      switch (field) {
        case "position" -> position = number(field);
        case "version" -> version = number(field);
        case "recorded" -> recorded = time(field);
        case "clientId" -> clientId = text(field);
        case "bufferId" -> bufferId = text(field);
        default -> clientSequence = number(field);
      }
    }

    private long number(String field) {
      if (in.currentToken() != JsonToken.VALUE_NUMBER_INT || in.getLongValue() < 1) {
        throw new JsonSyntaxException("field '" + field + "' must be a positive integer");
      }
      return in.getLongValue();
    }

    private void require(String field) {
      if (!seen.contains(field)) {
        throw new JsonSyntaxException("an event needs a '" + field + "'");
      }
    }

    private void exclude(String field) {
      if (seen.contains(field) && seen.contains(field + "Base64")) {
        throw new JsonSyntaxException(
            "'" + field + "' and '" + field + "Base64' are mutually exclusive");
      }
    }

    private String value() {
      return Json.text(out -> Json.copyValue(in, out));
    }

    private String text(String field) {
      if (in.currentToken() != JsonToken.VALUE_STRING) {
        throw new JsonSyntaxException("field '" + field + "' must be a string");
      }
      String text = in.getString();
      if (Json.halfSurrogate(text, 0) >= 0) {
        throw new JsonSyntaxException(
            "field '" + field + "' is not valid Unicode: it contains an unpaired surrogate");
      }
      return text;
    }

    private List<String> texts(String field) {
      if (in.currentToken() != JsonToken.START_ARRAY) {
        throw new JsonSyntaxException("field '" + field + "' must be an array of strings");
      }
      List<String> texts = new ArrayList<>();
      while (in.nextToken() != JsonToken.END_ARRAY) {
        if (texts.size() == MAX_TAGS) {
          throw new JsonSyntaxException(
              "field '" + field + "' has more than " + MAX_TAGS + " entries");
        }
        texts.add(text(field));
      }
      return texts;
    }

    private boolean truth(String field) {
      JsonToken token = in.currentToken();
      if (token == null || !token.isBoolean()) {
        throw new JsonSyntaxException("field '" + field + "' must be true or false");
      }
      return token == JsonToken.VALUE_TRUE;
    }

    private Bytes base64(String field) {
      try {
        return Bytes.wrap(Base64.getDecoder().decode(text(field)));
      } catch (IllegalArgumentException e) {
        throw new JsonSyntaxException("field '" + field + "' is not base64: " + e.getMessage());
      }
    }

    private Instant time(String field) {
      try {
        return Instant.parse(text(field));
      } catch (DateTimeException e) {
        throw new JsonSyntaxException(
            "field '" + field + "' must be a time such as 2026-11-21T10:15:30.123Z");
      }
    }
  }
}
