package io.varve.client.serialization;

import com.fasterxml.jackson.annotation.JsonAnyGetter;
import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonRawValue;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import java.lang.annotation.Annotation;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.annotation.JsonSerialize;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.introspect.AnnotatedMember;
import tools.jackson.databind.introspect.BeanPropertyDefinition;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.jsontype.NamedType;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** Walks the components of one record, and writes its schema. */
final class RecordSchema {

  private static final String TYPE_PROPERTY = SealedTypeIntrospector.PROPERTY;

  /** Generic records can nest infinitely without repeating a type. */
  private static final int MAX_DEPTH = 30;

  /** Annotations that make a value's JSON form impossible to derive from its type. */
  private static final List<Class<? extends Annotation>> RESHAPING =
      List.of(
          JsonSerialize.class,
          JsonFormat.class,
          JsonUnwrapped.class,
          JsonRawValue.class,
          JsonTypeInfo.class,
          JsonAnyGetter.class);

  private final JsonEventSerializer json = JsonEventSerializer.standard();
  private final JsonMapper mapper = json.mapper();
  private final SerializationConfig config = mapper.serializationConfig();

  /** The schemas of the enclosing types, which recursive types refer to. */
  private final Map<JavaType, ObjectNode> enclosing = new HashMap<>();

  private int anchors;

  private RecordSchema() {}

  static ObjectNode of(Class<?> type) {
    RecordSchema walk = new RecordSchema();
    return walk.schema(walk.mapper.constructType(type), type.getSimpleName());
  }

  /**
   * Returns the schema of a type's non-null values.
   *
   * @param where the component path, for error messages
   */
  private ObjectNode schema(JavaType type, String where) {
    Class<?> raw = type.getRawClass();
    Optional<ObjectNode> scalar = ScalarSchemas.of(raw);
    if (scalar.isPresent()) {
      return scalar.get();
    } else if (raw == Object.class || JsonNode.class.isAssignableFrom(raw)) {
      return mapper.createObjectNode();
    } else if (type.isReferenceType()) {
      return orNull(schema(type.getContentType(), where));
    } else if (type.isMapLikeType()) {
      return ScalarSchemas.typed("object")
          .set("additionalProperties", schema(type.getContentType(), where));
    } else if (type.isContainerType()) {
      return ScalarSchemas.typed("array").set("items", schema(type.getContentType(), where));
    } else if (raw.isEnum()) {
      return mapper.createObjectNode().set("enum", mapper.valueToTree(raw.getEnumConstants()));
    }
    return composite(type, where);
  }

  private ObjectNode composite(JavaType type, String where) {
    ObjectNode outer = enclosing.get(type);
    if (outer != null) {
      if (!outer.has("$anchor")) {
        anchors++;
        outer.put("$anchor", "a" + anchors);
      }
      return mapper.createObjectNode().put("$ref", "#" + outer.get("$anchor").asString());
    }
    Class<?> raw = type.getRawClass();
    BeanDescription description = json.describe(type);
    requirePlain(description.getClassInfo(), where);
    if (enclosing.size() >= MAX_DEPTH || !(raw.isRecord() || raw.isSealed())) {
      throw unknown(
          where, "is a " + raw.getName() + ", which is not a record or is nested too deeply");
    }
    ObjectNode schema = mapper.createObjectNode();
    enclosing.put(type, schema);
    AnnotatedMember value = description.findJsonValueAccessor();
    if (value != null) {
      schema.setAll(schema(value.getType(), where));
    } else if (raw.isSealed()) {
      addAlternatives(schema, description, where);
    } else {
      addComponents(schema, description, where);
    }
    enclosing.remove(type);
    return schema;
  }

  private void addComponents(ObjectNode schema, BeanDescription description, String where) {
    ObjectNode properties = schema.put("type", "object").putObject("properties");
    // Sorted, so that reordering the components does not change the schema.
    Set<String> required = new TreeSet<>();
    Set<String> ignored =
        config
            .getAnnotationIntrospector()
            .findPropertyIgnoralByName(config, description.getClassInfo())
            .findIgnoredForSerialization();
    for (BeanPropertyDefinition property : description.findProperties()) {
      AnnotatedMember accessor = property.getAccessor();
      if (accessor == null || ignored.contains(property.getName())) {
        continue;
      }
      String component = where + "." + property.getInternalName();
      requirePlain(accessor, component);
      JavaType type = accessor.getType();
      ObjectNode value = schema(type, component);
      boolean nullable = isNullable(description.getBeanClass(), property.getInternalName());
      properties.set(
          property.getName(), nullable && !type.isReferenceType() ? orNull(value) : value);
      boolean mayBeLeftOut =
          accessor.hasAnnotation(JsonInclude.class)
              || description.getClassInfo().hasAnnotation(JsonInclude.class);
      if (!nullable && !type.isReferenceType() && !mayBeLeftOut) {
        required.add(property.getName());
      }
    }
    required.forEach(schema.putArray("required")::add);
  }

  /**
   * Uses {@code if} rather than {@code oneOf}, so that a violation points into the intended
   * subtype.
   */
  private void addAlternatives(ObjectNode schema, BeanDescription description, String where) {
    schema.put("type", "object").putArray("required").add(TYPE_PROPERTY);
    ArrayNode names = schema.putObject("properties").putObject(TYPE_PROPERTY).putArray("enum");
    ArrayNode cases = schema.putArray("allOf");
    List<NamedType> permitted =
        new ArrayList<>(
            config.getAnnotationIntrospector().findSubtypes(config, description.getClassInfo()));
    // Jackson lists the permitted classes again, without names.
    permitted.removeIf(one -> !one.hasName());
    permitted.sort(Comparator.comparing(NamedType::getName));
    for (NamedType one : permitted) {
      names.add(one.getName());
      ObjectNode when = cases.addObject();
      when.putObject("if")
          .putObject("properties")
          .putObject(TYPE_PROPERTY)
          .put("const", one.getName());
      when.set(
          "then",
          schema(
              config
                  .getTypeFactory()
                  .constructSpecializedType(description.getType(), one.getType()),
              where));
    }
  }

  private ObjectNode orNull(ObjectNode schema) {
    ObjectNode either = mapper.createObjectNode();
    either.set("if", ScalarSchemas.typed("null"));
    return either.set("else", schema);
  }

  private static boolean isNullable(Class<?> type, String name) {
    return Stream.of(type.getRecordComponents())
        .filter(component -> component.getName().equals(name))
        .flatMap(component ->
            Stream.of(component, component.getAnnotatedType(), component.getAccessor()))
        .flatMap(annotated -> Stream.of(annotated.getAnnotations()))
        .anyMatch(annotation -> annotation.annotationType().getSimpleName().equals("Nullable"));
  }

  private static void requirePlain(Annotated annotated, String where) {
    for (Class<? extends Annotation> annotation : RESHAPING) {
      if (annotated.hasAnnotation(annotation)) {
        throw unknown(where, "has @" + annotation.getSimpleName());
      }
    }
  }

  private static IllegalArgumentException unknown(String where, String why) {
    return new IllegalArgumentException(
        where + " " + why + ", so its JSON is not known: write this event's schema by hand");
  }
}
