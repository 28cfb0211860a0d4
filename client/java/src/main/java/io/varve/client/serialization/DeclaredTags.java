package io.varve.client.serialization;

import io.varve.client.commands.EventSourceId;
import io.varve.client.commands.EventTag;
import io.varve.client.internal.util.EventClasses;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.math.BigInteger;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.type.TypeFactory;

/** Reads the tags that an event object declares with {@link EventTag}. Thread-safe. */
final class DeclaredTags {

  /** Classes whose {@code toString} is stable, and equal for equal values. */
  private static final Set<Class<?>> SCALARS =
      Set.of(
          String.class,
          UUID.class,
          Byte.class,
          Short.class,
          Integer.class,
          Long.class,
          BigInteger.class);

  private static final TypeFactory TYPES = TypeFactory.createDefaultInstance();

  /** A tagged record component or field. */
  private record Tagged(String member, Type type, EventTag tag, Getter getter) {
    String name() {
      return tag.value().isEmpty() ? member : tag.value();
    }
  }

  private interface Getter {
    @Nullable Object get(Object event) throws ReflectiveOperationException;
  }

  private static final ClassValue<List<Tagged>> TAGGED =
      new ClassValue<>() {
        @Override
        protected List<Tagged> computeValue(Class<?> type) {
          Map<String, Tagged> byName = new LinkedHashMap<>();
          for (Field field : InstanceFields.of(type)) {
            EventTag tag = field.getAnnotation(EventTag.class);
            if (tag != null) {
              byName.put(
                  field.getName(),
                  new Tagged(field.getName(), field.getGenericType(), tag, field::get));
            }
          }
          // A Java record may override an accessor, which then gives the value.
          for (RecordComponent component :
              type.isRecord() ? type.getRecordComponents() : new RecordComponent[0]) {
            EventTag tag = component.getAnnotation(EventTag.class);
            if (tag != null) {
              Method accessor = component.getAccessor();
              accessor.setAccessible(true);
              byName.put(
                  component.getName(),
                  new Tagged(
                      component.getName(), component.getGenericType(), tag, accessor::invoke));
            }
          }
          return List.copyOf(byName.values());
        }
      };

  private DeclaredTags() {}

  /** Returns the tags, in the order of their declarations. */
  static Set<String> of(Object event) throws ReflectiveOperationException {
    Set<String> tags = new LinkedHashSet<>();
    for (Tagged tagged : TAGGED.get(event.getClass())) {
      tags(tagged.name(), tagged.member, tagged.getter.get(event)).forEach(tags::add);
    }
    return tags;
  }

  static Stream<String> tags(String name, String member, @Nullable Object value) {
    return texts(member, value).map(text -> name + ":" + text);
  }

  /** Returns the names of the tags that a class declares. */
  static Set<String> names(Class<?> event) {
    return TAGGED.get(event).stream().map(Tagged::name).collect(Collectors.toSet());
  }

  /** Returns the boxed classes of the values that give a class's events a tag of this name. */
  static List<Class<?>> valueClasses(Class<?> event, String name) {
    return TAGGED.get(event).stream()
        .filter(tagged -> tagged.name().equals(name))
        .<Class<?>>map(tagged -> valueClass(TYPES.constructType(tagged.type)))
        .toList();
  }

  private static Class<?> valueClass(JavaType type) {
    if (type.isCollectionLikeType()) {
      return valueClass(type.getContentType());
    }
    return type.hasRawClass(Optional.class)
        ? valueClass(type.containedTypeOrUnknown(0))
        : EventClasses.boxed(type.getRawClass());
  }

  private static Stream<String> texts(String member, @Nullable Object value) {
    if (value == null) {
      return Stream.empty();
    }
    if (value instanceof Optional<?> optional) {
      return texts(member, optional.orElse(null));
    }
    if (value instanceof Collection<?> elements) {
      return elements.stream().flatMap(element -> texts(member, element));
    }
    if (value instanceof EventSourceId id) {
      return Stream.of(id.value());
    }
    if (value instanceof Enum<?> constant) {
      return Stream.of(constant.name());
    }
    if (SCALARS.contains(value.getClass())) {
      return Stream.of(value.toString());
    }
    throw new IllegalArgumentException(
        "@EventTag on '"
            + member
            + "' needs a string, UUID, whole number, enum or EventSourceId, not a "
            + value.getClass().getName());
  }
}
