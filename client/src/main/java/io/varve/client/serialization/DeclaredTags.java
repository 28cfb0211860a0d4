package io.varve.client.serialization;

import io.varve.client.commands.EventSourceId;
import io.varve.client.commands.EventTag;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.math.BigInteger;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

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

  /** A tagged record component or field. */
  private record Tagged(String member, EventTag tag, Getter getter) {}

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
              byName.put(field.getName(), new Tagged(field.getName(), tag, field::get));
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
                  component.getName(), new Tagged(component.getName(), tag, accessor::invoke));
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
      String name = tagged.tag.value().isEmpty() ? tagged.member : tagged.tag.value();
      texts(tagged.member, tagged.getter.get(event)).forEach(text -> tags.add(name + ":" + text));
    }
    return tags;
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
