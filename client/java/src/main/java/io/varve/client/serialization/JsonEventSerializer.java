package io.varve.client.serialization;

import com.fasterxml.jackson.annotation.JsonAutoDetect;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.PropertyAccessor;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.introspect.AnnotationIntrospectorPair;
import com.fasterxml.jackson.databind.introspect.JacksonAnnotationIntrospector;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.datatype.jdk8.Jdk8Module;
import com.fasterxml.jackson.datatype.jsr310.JavaTimeModule;
import io.varve.client.Bytes;
import io.varve.client.Event;
import io.varve.client.commands.EventSourceId;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;

/**
 * Serializes events as JSON with Jackson. Thread-safe.
 *
 * <ul>
 *   <li>A record maps to an object. A missing component is null or an empty {@code Optional}; a
 *       missing primitive is an error. Unknown properties are ignored, except that it is an error
 *       if one is a differently spelled component ({@code customer_id} for {@code customerId}) or
 *       if no component has a value.
 *   <li>An empty payload is read as {@code {}} for a record whose components, if any, are all
 *       optional. For other types it is an error.
 *   <li>Lossy input is an error: a fraction for an integer, more digits than a {@code double} or
 *       {@code float} holds, a number for a time or enum, an empty string for a number, or a
 *       duplicate property.
 *   <li>Dates and times are ISO 8601 strings that keep their offset or zone.
 *   <li>A {@code BigDecimal} is a number that round-trips exactly, including its scale. Readers in
 *       other languages may parse it as a double.
 *   <li>An empty {@code Optional} is omitted.
 *   <li>A value declared as a sealed type has a property {@code @type} with its class's {@link
 *       TypeName} or event type. A permitted class without such an annotation is an error.
 *   <li>An {@link EventSourceId} is a string.
 * </ul>
 */
public final class JsonEventSerializer implements EventSerializer {

  private static final JsonEventSerializer STANDARD = new JsonEventSerializer(standardMapper());

  private static final Set<Class<?>> OPTIONAL_TYPES =
      Set.of(Optional.class, OptionalInt.class, OptionalLong.class, OptionalDouble.class);

  private final ObjectMapper mapper;

  /** Initialized lazily, because creating a mapper is slow. */
  private static final class Lenient {
    static final JsonEventSerializer INSTANCE =
        new JsonEventSerializer(mapper(JsonMapper.builder()));
  }

  private JsonEventSerializer(ObjectMapper mapper) {
    this.mapper = mapper;
  }

  /** The serializer described above. */
  public static JsonEventSerializer standard() {
    return STANDARD;
  }

  /**
   * Returns a serializer that writes like {@link #standard()} but reads with Jackson's default
   * coercions: it truncates fractions and leaves differently spelled components null.
   */
  public static JsonEventSerializer lenient() {
    return Lenient.INSTANCE;
  }

  /**
   * Returns a serializer that uses the given mapper as is. Start from {@link #standardMapper()} to
   * keep the other defaults.
   *
   * @param mapper must not be reconfigured afterwards
   */
  public static JsonEventSerializer using(ObjectMapper mapper) {
    return new JsonEventSerializer(Objects.requireNonNull(mapper, "mapper"));
  }

  SerializationConfig serializationConfig() {
    return mapper.getSerializationConfig();
  }

  /** A new mapper, configured as described above. */
  public static ObjectMapper standardMapper() {
    return mapper(
        JsonMapper.builder()
            .addModule(
                new SimpleModule("varve-exact-values").setDeserializerModifier(new ExactValues()))
            .addHandler(new UnknownPropertyCheck())
            .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
            .enable(DeserializationFeature.FAIL_ON_NUMBERS_FOR_ENUMS)
            .disable(DeserializationFeature.ACCEPT_FLOAT_AS_INT)
            // Otherwise a timestamp is truncated to a LocalDate, and a LocalDateTime loses its Z.
            .defaultLeniency(false));
  }

  private static ObjectMapper mapper(JsonMapper.Builder builder) {
    JsonMapper mapper =
        builder
            .addModule(new JavaTimeModule())
            .addModule(new Jdk8Module())
            .addModule(eventSourceIds())
            .disable(SerializationFeature.WRITE_DATES_AS_TIMESTAMPS)
            .disable(SerializationFeature.WRITE_DURATIONS_AS_TIMESTAMPS)
            .enable(SerializationFeature.WRITE_DATES_WITH_ZONE_ID)
            .disable(DeserializationFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE)
            .disable(SerializationFeature.FAIL_ON_EMPTY_BEANS)
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .enable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
            .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            // Keeps precision where Jackson buffers a number before it knows the target type.
            .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
            .defaultPropertyInclusion(
                JsonInclude.Value.construct(
                    JsonInclude.Include.NON_ABSENT, JsonInclude.Include.ALWAYS))
            // Components only: a method getX() or isX() of a record is no part of the event.
            .visibility(PropertyAccessor.GETTER, JsonAutoDetect.Visibility.NONE)
            .visibility(PropertyAccessor.IS_GETTER, JsonAutoDetect.Visibility.NONE)
            .visibility(PropertyAccessor.FIELD, JsonAutoDetect.Visibility.ANY)
            .build();
    mapper.setAnnotationIntrospector(
        AnnotationIntrospectorPair.create(
            new JacksonAnnotationIntrospector(), new SealedTypeIntrospector()));
    return mapper;
  }

  private static SimpleModule eventSourceIds() {
    SimpleModule module = new SimpleModule("varve-event-source-ids");
    module.addSerializer(EventSourceId.class, new EventSourceIdJson.Serializer());
    module.addKeySerializer(EventSourceId.class, new EventSourceIdJson.KeySerializer());
    module.setDeserializers(new EventSourceIdJson.Deserializers());
    module.setKeyDeserializers(new EventSourceIdJson.KeyDeserializers());
    return module;
  }

  @Override
  public String contentType() {
    return "application/json";
  }

  @Override
  public Bytes serialize(Object event) throws Exception {
    return Bytes.wrap(mapper.writeValueAsBytes(event));
  }

  @Override
  public <T> T deserialize(Bytes data, Class<T> type) throws Exception {
    if (data.isEmpty() && needsNoPayload(type)) {
      return mapper.readValue("{}", type);
    }
    return mapper.readValue(data.toByteArray(), type);
  }

  /** Like {@link #deserialize}, but warns of properties that the class lacks. */
  <T> T deserializeNew(Event event, Class<T> type) throws Exception {
    return event.data().isEmpty()
        ? deserialize(event.data(), type)
        : mapper
            .readerFor(type)
            .withAttribute(UnknownPropertyCheck.NEW_EVENT, event)
            .readValue(event.data().toByteArray());
  }

  private static boolean needsNoPayload(Class<?> type) {
    return type.isRecord()
        && Arrays.stream(type.getRecordComponents())
            .allMatch(component -> OPTIONAL_TYPES.contains(component.getType()));
  }
}
