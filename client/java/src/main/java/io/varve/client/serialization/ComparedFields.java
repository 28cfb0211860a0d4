package io.varve.client.serialization;

import com.fasterxml.jackson.annotation.JacksonAnnotation;
import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.introspect.AnnotatedClass;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import com.fasterxml.jackson.databind.util.ClassUtil;
import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/**
 * The fields of a class that must survive a round trip through JSON: all but those that a Jackson
 * annotation omits or converts on purpose. Thread-safe.
 */
final class ComparedFields {
  private static final String JACKSON_3 = "tools.jackson.";

  /** Annotations of a property that leave its value as it is. */
  private static final Set<Class<?>> LOSSLESS =
      Set.of(
          JsonAlias.class,
          JsonInclude.class,
          JsonPropertyDescription.class,
          JsonSubTypes.class,
          JsonTypeInfo.class);

  private static final SerializationConfig CONFIG =
      JsonEventSerializer.standard().serializationConfig();

  /**
   * A field to compare.
   *
   * @param mayBeOmitted whether {@link JsonInclude} omits some values, which are then read as null
   */
  record Compared(Field field, boolean mayBeOmitted) {}

  private static final ClassValue<List<Compared>> OF_CLASS =
      new ClassValue<>() {
        @Override
        protected List<Compared> computeValue(Class<?> type) {
          refuseJackson3(type);
          return select(type);
        }
      };

  private ComparedFields() {}

  /**
   * Returns a class's compared fields.
   *
   * @throws IllegalArgumentException if it has an annotation that only Jackson 3 honours
   */
  static List<Compared> of(Class<?> type) {
    return OF_CLASS.get(type);
  }

  private static List<Compared> select(Class<?> type) {
    BeanDescription bean = CONFIG.introspect(CONFIG.constructType(type));
    if (isConverted(bean)) {
      return List.of();
    }
    var annotations = CONFIG.getAnnotationIntrospector();
    JsonIgnoreProperties.Value ignored =
        annotations.findPropertyIgnoralByName(CONFIG, bean.getClassInfo());
    Set<String> included =
        annotations.findPropertyInclusionByName(CONFIG, bean.getClassInfo()).getIncluded();
    JsonInclude.Value inclusion = bean.findPropertyInclusion(JsonInclude.Value.empty());
    List<Compared> compared = new ArrayList<>();
    for (BeanPropertyDefinition property : bean.findProperties()) {
      if (!property.hasField()) {
        continue;
      }
      JsonInclude.Value own = inclusion.withOverrides(property.findInclusion());
      if (!ignored.getIgnored().contains(property.getName())
          && (included == null || included.contains(property.getName()))
          && !Boolean.TRUE.equals(annotations.isIgnorableType(classInfo(property)))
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

  private static AnnotatedClass classInfo(BeanPropertyDefinition property) {
    return CONFIG.introspectClassAnnotations(property.getPrimaryType()).getClassInfo();
  }

  /** Whether the application's own code writes or reads the whole object. */
  private static boolean isConverted(BeanDescription bean) {
    var annotations = CONFIG.getAnnotationIntrospector();
    var type = bean.getClassInfo();
    return Stream.of(
            bean.findJsonValueAccessor(),
            annotations.findSerializer(type),
            annotations.findDeserializer(type),
            annotations.findSerializationConverter(type),
            annotations.findDeserializationConverter(type))
        .anyMatch(Objects::nonNull);
  }

  private static boolean isLossless(BeanPropertyDefinition property) {
    return Stream.<AnnotatedMember>of(
            property.getField(),
            property.getGetter(),
            property.getSetter(),
            property.getConstructorParameter())
        .filter(member -> member != null && member.getAllAnnotations() != null)
        .flatMap(member ->
            StreamSupport.stream(member.getAllAnnotations().annotations().spliterator(), false))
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

  /** Jackson 2 would ignore such an annotation, and store other JSON than the class declares. */
  private static void refuseJackson3(Class<?> type) {
    ClassUtil.findRawSuperTypes(type, null, true).stream()
        .<AnnotatedElement[]>flatMap(at ->
            Stream.of(new AnnotatedElement[] {at}, at.getDeclaredFields(), at.getDeclaredMethods()))
        .flatMap(Stream::of)
        .forEach(element -> refuseJackson3(type, element));
  }

  private static void refuseJackson3(Class<?> type, AnnotatedElement element) {
    List<String> names =
        Stream.of(element.getAnnotations()).map(one -> one.annotationType().getName()).toList();
    for (String name : names) {
      String jackson2 = name.replace(JACKSON_3, "com.fasterxml.jackson.");
      if (name.startsWith(JACKSON_3) && !names.contains(jackson2)) {
        throw new IllegalArgumentException(
            "%s has @%s of Jackson 3, but events are written with Jackson 2: use @%s, or remove the annotation"
                .formatted(type.getName(), name, jackson2));
      }
    }
  }
}
