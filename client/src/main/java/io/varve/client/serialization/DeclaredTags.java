package io.varve.client.serialization;

import io.varve.client.commands.EventSourceId;
import io.varve.client.commands.EventTag;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.math.BigInteger;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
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

  private static final ClassValue<List<RecordComponent>> TAGGED =
      new ClassValue<>() {
        @Override
        protected List<RecordComponent> computeValue(Class<?> type) {
          return Stream.ofNullable(type.getRecordComponents())
              .flatMap(Stream::of)
              .filter(component -> component.isAnnotationPresent(EventTag.class))
              .toList();
        }
      };

  private DeclaredTags() {}

  /** Returns the tags, in the order of the components. */
  static Set<String> of(Object event) throws ReflectiveOperationException {
    Set<String> tags = new LinkedHashSet<>();
    for (RecordComponent component : TAGGED.get(event.getClass())) {
      String declared = component.getAnnotation(EventTag.class).value();
      String name = declared.isEmpty() ? component.getName() : declared;
      Method accessor = component.getAccessor();
      accessor.setAccessible(true);
      texts(component, accessor.invoke(event)).forEach(text -> tags.add(name + ":" + text));
    }
    return tags;
  }

  private static Stream<String> texts(RecordComponent component, @Nullable Object value) {
    if (value == null) {
      return Stream.empty();
    }
    if (value instanceof Optional<?> optional) {
      return texts(component, optional.orElse(null));
    }
    if (value instanceof Collection<?> elements) {
      return elements.stream().flatMap(element -> texts(component, element));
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
            + component.getName()
            + "' needs a string, UUID, whole number, enum or EventSourceId, not a "
            + value.getClass().getName());
  }
}
