package io.varve.client.serialization;

import io.varve.client.Bytes;
import io.varve.client.ErasedFields;
import io.varve.client.Event;
import io.varve.client.NewEvent;
import io.varve.client.PersonalFields;
import io.varve.client.internal.json.Json;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonPointer;
import tools.jackson.core.JsonToken;
import tools.jackson.core.exc.StreamReadException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.cfg.JsonNodeFeature;
import tools.jackson.databind.node.ObjectNode;

/** Finds the marked fields of given persons in stored JSON. */
final class JsonPersonalFields implements PersonalFields {
  /** A longer number is no id, and its digits could fill the memory. */
  private static final int MAX_DIGITS = 512;

  private static final ObjectMapper TREES =
      Json.mapper()
          .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
          .disable(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES)
          .build();

  private final EventCodec codec;
  private final Map<EventTypeId, List<Mark>> byGeneration = new HashMap<>();
  private final List<Mark> marks = new ArrayList<>();

  JsonPersonalFields(EventCodec codec, JsonEventSerializer json) {
    this.codec = codec;
    EventTypes types = codec.types();
    for (Class<?> type :
        types.classes().stream().sorted(Comparator.comparing(Class::getName)).toList()) {
      EventTypeId id = types.idOf(type);
      List<Mark> declared =
          DeclaredMarks.of(type, json).stream()
              .map(mark ->
                  new Mark(
                      types.storedNames(id.name()),
                      mark.subject(),
                      new ErasedFields(
                          mark.pointers(), List.of(), mark.tagName().stream().toList())))
              .toList();
      byGeneration.put(id, declared);
      marks.addAll(declared);
    }
  }

  @Override
  public List<Mark> marks() {
    return List.copyOf(marks);
  }

  @Override
  public Optional<ErasedFields> of(Event event, Set<String> subjects) {
    if (event.data().isEmpty()) {
      return Optional.empty();
    }
    try {
      // Only events that name a subject are decoded, so that an unreadable one blocks nobody else.
      return subjects.contains(event.source()) || mentions(event.data(), subjects)
          ? find(event, subjects)
          : Optional.empty();
    } catch (JacksonException e) {
      throw refused(
          event,
          e.getCause() instanceof NumberFormatException
              ? "it has a number with too large an exponent. Erase by pointers"
              : "it is not JSON. Erase it whole, or select events without it",
          e);
    }
  }

  private static boolean mentions(Bytes data, Set<String> subjects) {
    try (JsonParser json = TREES.createParser(data.toByteArray())) {
      for (JsonToken token = json.nextToken(); token != null; token = json.nextToken()) {
        if ((token == JsonToken.VALUE_STRING && subjects.contains(json.getString()))
            || (token.isNumeric() && isSubject(json, subjects))) {
          return true;
        }
      }
      return false;
    }
  }

  private static boolean isSubject(JsonParser number, Set<String> subjects) {
    try {
      return subjects.contains(digits(number.getDecimalValue()));
    } catch (StreamReadException exponentTooLarge) {
      return false;
    }
  }

  private Optional<ErasedFields> find(Event event, Set<String> subjects) {
    // This also detects properties that are spelled differently from the pointers.
    DecodedEvent unused = codec.decodeOrThrow(withData(event, event.data()));
    int generation = GenerationMetadata.read(event.metadata());
    List<Mark> declared =
        byGeneration.get(new EventTypeId(codec.types().currentName(event.type()), generation));
    if (declared == null) {
      throw refused(event, "its generation " + generation + " has no registered class", null);
    }
    JsonNode data = TREES.readTree(event.data().toByteArray());
    List<String> pointers = new ArrayList<>();
    List<String> tagNames = new ArrayList<>();
    for (Mark mark : declared) {
      if (subjectsOf(event, data, mark).stream().anyMatch(subjects::contains)) {
        pointers.addAll(mark.fields().data());
        tagNames.addAll(mark.fields().tagNames());
      }
    }
    if (pointers.isEmpty()) {
      return Optional.empty();
    }
    pointers.forEach(pointer -> setNull(data, JsonPointer.compile(pointer)));
    try {
      unused = codec.decodeOrThrow(withData(event, Bytes.wrap(TREES.writeValueAsBytes(data))));
    } catch (EventSerializationException e) {
      throw refused(event, "with null at " + pointers + ", " + e.getMessage(), e);
    }
    return Optional.of(new ErasedFields(pointers, List.of(), tagNames));
  }

  private static List<String> subjectsOf(Event event, JsonNode data, Mark mark) {
    if (mark.subjectPointers().isEmpty()) {
      return List.of(event.source());
    }
    List<String> ids = new ArrayList<>();
    for (String pointer : mark.subjectPointers()) {
      JsonNode id = data.at(pointer);
      if (id.isContainer()) {
        throw refused(event, "its subject at " + pointer + " is no string or whole number", null);
      } else if (id.isString() || id.isNumber()) {
        ids.add(id.isString() ? id.stringValue() : digits(id.decimalValue()));
      }
    }
    return List.copyOf(ids);
  }

  /** As in a field index, 7 and 7.0 are "7". Other numbers give "", which is no subject. */
  private static String digits(BigDecimal number) {
    BigDecimal stripped = number.stripTrailingZeros();
    return stripped.scale() <= 0 && stripped.scale() > -MAX_DIGITS ? stripped.toPlainString() : "";
  }

  /** Does what the server will do. The last token is always a property's name. */
  private static void setNull(JsonNode node, JsonPointer pointer) {
    String token = pointer.getMatchingProperty();
    if (pointer.tail().matches()) {
      if (node instanceof ObjectNode object && object.has(token)) {
        object.putNull(token);
      }
    } else if (token.equals("*")) {
      node.forEach(child -> setNull(child, pointer.tail()));
    } else {
      setNull(node.path(token), pointer.tail());
    }
  }

  /** The old time avoids the codec's warnings about new events. */
  private static Event withData(Event event, Bytes data) {
    NewEvent changed = event.toNewEvent().toBuilder().data(data).build();
    return changed.recordedAt(event.position(), event.version(), Instant.EPOCH);
  }

  private static EventSerializationException refused(
      Event event, String why, @Nullable Exception cause) {
    return new EventSerializationException(
        "the personal fields of the %s at position %d cannot be erased: %s"
            .formatted(event.type(), event.position(), why),
        cause);
  }
}
