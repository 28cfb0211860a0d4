package io.varve.client.internal;

import com.fasterxml.jackson.core.ObjectCodec;
import com.google.protobuf.MessageLite;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.ConcurrentModificationException;
import java.util.Date;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Records the fields and elements of a state's objects, to find later changes. It needs no {@code
 * equals}, and copies no object. Immutable.
 */
public final class StateContents {
  private static final int MAX_OBJECTS = 10_000;

  /** Services and immutable values whose internal caches change when they are used. */
  private static final List<Class<?>> OPAQUE =
      List.of(
          Enum.class,
          Supplier.class,
          Logger.class,
          AutoCloseable.class,
          ObjectCodec.class,
          MessageLite.class);

  /** Mutable values of the JDK, which show their contents only as text. */
  private static final List<Class<?>> PRINTED =
      List.of(
          AtomicBoolean.class,
          AtomicInteger.class,
          AtomicLong.class,
          BitSet.class,
          Date.class,
          StringBuilder.class);

  private static final ClassValue<List<Field>> FIELDS =
      new ClassValue<>() {
        @Override
        protected List<Field> computeValue(Class<?> type) {
          if (type.isSynthetic() || OPAQUE.stream().anyMatch(one -> one.isAssignableFrom(type))) {
            return List.of();
          }
          return Stream.<Class<?>>iterate(type, at -> !isOfJdk(at), Class::getSuperclass)
              .flatMap(at -> Stream.of(at.getDeclaredFields()))
              .filter(field -> holdsState(field) && field.trySetAccessible())
              .toList();
        }
      };

  private final IdentityHashMap<Object, List<?>> partsByObject = new IdentityHashMap<>();

  public StateContents(Object state) {
    Queue<Object> queue = new ArrayDeque<>(List.of(state));
    while (!queue.isEmpty() && partsByObject.size() < MAX_OBJECTS) {
      Object next = queue.remove();
      if (!partsByObject.containsKey(next)) {
        List<?> parts = parts(next);
        partsByObject.put(next, parts);
        parts.stream().filter(Objects::nonNull).limit(MAX_OBJECTS).forEach(queue::add);
      }
    }
  }

  /**
   * Names a field or collection that has changed, such as {@code Account.balance}.
   *
   * @param allowsLazyFields whether to ignore fields that were null, which an immutable class may
   *     compute on first use
   */
  public Optional<String> change(boolean allowsLazyFields) {
    for (Map.Entry<Object, List<?>> entry : partsByObject.entrySet()) {
      Class<?> type = entry.getKey().getClass();
      List<Field> fields = fields(entry.getKey());
      List<?> before = entry.getValue();
      List<?> now = parts(entry.getKey());
      for (int i = 0; i < Math.max(before.size(), now.size()); i++) {
        if (before.size() != now.size() || !isSame(before.get(i), now.get(i))) {
          if (fields.isEmpty()) {
            return Optional.of("its " + type.getSimpleName());
          }
          if (!allowsLazyFields || before.get(i) != null) {
            return Optional.of(type.getSimpleName() + "." + fields.get(i).getName());
          }
        }
      }
    }
    return Optional.empty();
  }

  /** Whether the state consists of final fields alone, so that no fold can change it in place. */
  public boolean isFrozen() {
    return partsByObject.keySet().stream()
        .allMatch(
            value ->
                !(value instanceof Collection
                        || value instanceof Map
                        || value.getClass().isArray()
                        || PRINTED.contains(value.getClass()))
                    && fields(value).stream()
                        .allMatch(field -> Modifier.isFinal(field.getModifiers())));
  }

  /** An application's {@code equals} may compare only ids. */
  private static boolean isSame(@Nullable Object before, @Nullable Object now) {
    return before == now
        || (before instanceof Comparable && isOfJdk(before.getClass()) && before.equals(now));
  }

  private static List<?> parts(Object value) {
    try {
      if (value instanceof Collection<?> elements) {
        return Arrays.asList(elements.toArray());
      }
      if (value instanceof Map<?, ?> map) {
        List<@Nullable Object> parts = new ArrayList<>(map.keySet());
        parts.addAll(map.values());
        return parts;
      }
    } catch (ConcurrentModificationException changing) {
      // Equals no other reading.
      return List.of(new Object());
    }
    if (value instanceof Optional<?> optional) {
      return optional.stream().toList();
    }
    if (value.getClass().isArray()) {
      return IntStream.range(0, Array.getLength(value)).mapToObj(i -> Array.get(value, i)).toList();
    }
    return PRINTED.contains(value.getClass())
        ? List.of(value.toString())
        : fields(value).stream().map(field -> read(field, value)).toList();
  }

  private static List<Field> fields(Object value) {
    return value instanceof Collection || value instanceof Map
        ? List.of()
        : FIELDS.get(value.getClass());
  }

  private static boolean holdsState(Field field) {
    String name = field.getName().toLowerCase(Locale.ROOT);
    boolean isCache =
        (field.getType() == int.class && name.contains("hash"))
            || field.getType().getName().equals("kotlin.Lazy");
    return !isCache
        && !field.isSynthetic()
        && (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0;
  }

  private static boolean isOfJdk(Class<?> type) {
    return type.getClassLoader() == null || type.getName().startsWith("java.");
  }

  private static @Nullable Object read(Field field, Object holder) {
    try {
      return field.get(holder);
    } catch (IllegalAccessException cannotHappen) {
      throw new IllegalStateException(cannotHappen);
    }
  }
}
