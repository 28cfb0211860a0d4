package io.varve.client.serialization;

import com.fasterxml.jackson.annotation.JacksonAnnotation;
import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import java.lang.annotation.Annotation;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.introspect.AnnotatedClass;
import tools.jackson.databind.introspect.AnnotatedMember;
import tools.jackson.databind.introspect.BeanPropertyDefinition;

/**
 * The fields of a class that must survive a round trip through JSON: all but those that a Jackson
 * annotation omits or converts on purpose. Thread-safe.
 */
final class ComparedFields {

  /** Annotations of a property that leave its value as it is. */
  private static final Set<Class<?>> LOSSLESS =
      Set.of(
          JsonAlias.class,
          JsonInclude.class,
          JsonPropertyDescription.class,
          JsonSubTypes.class,
          JsonTypeInfo.class);

  /**
   * A field to compare.
   *
   * @param mayBeOmitted whether {@link JsonInclude} omits some values, which are then read as null
   */
  record Compared(Field field, boolean mayBeOmitted) {}

  private final JsonEventSerializer json;
  private final SerializationConfig config;
  private final Map<Class<?>, List<Compared>> byClass = new ConcurrentHashMap<>();

  ComparedFields(JsonEventSerializer json) {
    this.json = json;
    this.config = json.mapper().serializationConfig();
  }

  List<Compared> of(Class<?> type) {
    return byClass.computeIfAbsent(type, this::select);
  }

  private List<Compared> select(Class<?> type) {
    BeanDescription bean = json.describe(config.constructType(type));
    if (isConverted(bean) || json.hasCustomSerializer(bean.getType())) {
      return List.of();
    }
    var annotations = config.getAnnotationIntrospector();
    JsonIgnoreProperties.Value ignored =
        annotations.findPropertyIgnoralByName(config, bean.getClassInfo());
    Set<String> included =
        annotations.findPropertyInclusionByName(config, bean.getClassInfo()).getIncluded();
    JsonInclude.Value inclusion = bean.findPropertyInclusion(JsonInclude.Value.empty());
    List<Compared> compared = new ArrayList<>();
    for (BeanPropertyDefinition property : bean.findProperties()) {
      if (!property.hasField()) {
        continue;
      }
      JsonInclude.Value own = inclusion.withOverrides(property.findInclusion());
      if (!ignored.getIgnored().contains(property.getName())
          && (included == null || included.contains(property.getName()))
          && !Boolean.TRUE.equals(annotations.isIgnorableType(config, classInfo(property)))
          && !omitsEntries(own, property)
          && isLossless(property)) {
        // Jackson's copy of the field is not accessible.
        InstanceFields.of(type).stream()
            .filter(property.getField().getAnnotated()::equals)
            .forEach(field -> compared.add(new Compared(field, omitsValues(own))));
      }
    }
    return List.copyOf(compared);
  }

  private AnnotatedClass classInfo(BeanPropertyDefinition property) {
    return config.classIntrospectorInstance().introspectClassAnnotations(property.getPrimaryType());
  }

  /** Whether the application's own code writes or reads the whole object. */
  private boolean isConverted(BeanDescription bean) {
    var annotations = config.getAnnotationIntrospector();
    var type = bean.getClassInfo();
    return Stream.of(
            bean.findJsonValueAccessor(),
            annotations.findSerializer(config, type),
            annotations.findDeserializer(config, type),
            annotations.findSerializationConverter(config, type),
            annotations.findDeserializationConverter(config, type))
        .anyMatch(Objects::nonNull);
  }

  private static boolean isLossless(BeanPropertyDefinition property) {
    return Stream.<AnnotatedMember>of(
            property.getField(),
            property.getGetter(),
            property.getSetter(),
            property.getConstructorParameter())
        .filter(Objects::nonNull)
        .flatMap(AnnotatedMember::annotations)
        .allMatch(ComparedFields::isLossless);
  }

  private static boolean isLossless(Annotation annotation) {
    if (annotation instanceof JsonProperty property) {
      return property.access() == JsonProperty.Access.AUTO
          || property.access() == JsonProperty.Access.READ_WRITE;
    }
    Class<?> type = annotation.annotationType();
    return !type.isAnnotationPresent(JacksonAnnotation.class) || LOSSLESS.contains(type);
  }

  private static boolean omitsEntries(
      JsonInclude.Value inclusion, BeanPropertyDefinition property) {
    JsonInclude.Include content = inclusion.getContentInclusion();
    return (property.getPrimaryType().isContainerType()
            || property.getPrimaryType().isReferenceType())
        && content != JsonInclude.Include.ALWAYS
        && content != JsonInclude.Include.USE_DEFAULTS;
  }

  private static boolean omitsValues(JsonInclude.Value inclusion) {
    return switch (inclusion.getValueInclusion()) {
      case NON_EMPTY, NON_DEFAULT, CUSTOM -> true;
      default -> false;
    };
  }
}
