package io.varve.client.internal;

import com.google.protobuf.MessageLite;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.ConcurrentModificationException;
import java.util.Date;
import java.util.DoubleSummaryStatistics;
import java.util.IdentityHashMap;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.DoubleAdder;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import tools.jackson.core.TreeCodec;

/**
 * Records the fields and elements of a state's objects, to find later changes. It needs no {@code
 * equals}, and copies no object. Immutable.
 */
public final class StateContents {
  private static final int MAX_OBJECTS = 10_000;
  private static final int PARTS_PER_COST = 200;
  private static final Pattern IMMUTABLE_COLLECTION =
      Pattern.compile(
          "java\\.util\\.(ImmutableCollections|Collections\\$(Empty|Singleton)).*|kotlin\\.collections\\.Empty.*|com\\.google\\.common\\.collect\\.\\w*Immutable.*");

  /** Finds the word in hash, cachedHashCode and hashcode, but not in hashtags. */
  private static final Pattern HASH_CODE = Pattern.compile("(?i:hash(code)?)(?![a-z])");

  /** Services and immutable values whose internal caches change when they are used. */
  private static final List<Class<?>> OPAQUE =
      List.of(
          Enum.class,
          Supplier.class,
          Logger.class,
          AutoCloseable.class,
          TreeCodec.class,
          MessageLite.class);

  /** Mutable values of the JDK, which show their contents only as text. */
  private static final List<Class<?>> PRINTED =
      List.of(
          AtomicBoolean.class,
          AtomicInteger.class,
          AtomicLong.class,
          BitSet.class,
          Date.class,
          DoubleAdder.class,
          LongAdder.class,
          IntSummaryStatistics.class,
          LongSummaryStatistics.class,
          DoubleSummaryStatistics.class,
          StringBuilder.class);

  private static final ClassValue<List<Field>> FIELDS =
      new ClassValue<>() {
        @Override
        protected List<Field> computeValue(Class<?> type) {
          if (hasElements(type)
              || type.isSynthetic()
              || OPAQUE.stream().anyMatch(one -> one.isAssignableFrom(type))) {
            return List.of();
          }
          return Stream.<Class<?>>iterate(type, at -> !isOfJdk(at), Class::getSuperclass)
              .flatMap(at -> Stream.of(at.getDeclaredFields()))
              .filter(field -> holdsState(field) && field.trySetAccessible())
              .toList();
        }
      };

  private static final ClassValue<Boolean> HAS_PARTS =
      new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
          return hasElements(type)
              || type == Optional.class
              || PRINTED.contains(type)
              || !FIELDS.get(type).isEmpty();
        }
      };

  /** What a change suggests, from the least to the most certain. */
  public enum Kind {
    /** A field was null, so an immutable class may have computed it on first use. */
    INITIALIZED,
    /** Any other change, which may still be in a cache or a service that the state refers to. */
    MODIFIED,
    /** The elements of the state have changed, or those of a collection in one of its fields. */
    OWN_ELEMENTS
  }

  /** A changed field or collection, with a name such as {@code Account.balance}. */
  public record Change(String name, Kind kind) {}

  private final IdentityHashMap<Object, List<?>> partsByObject = new IdentityHashMap<>();
  private final Object state;

  public StateContents(Object state) {
    this.state = state;
    Queue<Object> queue = new ArrayDeque<>(List.of(state));
    while (!queue.isEmpty() && partsByObject.size() < MAX_OBJECTS) {
      Object next = queue.remove();
      if (!partsByObject.containsKey(next)) {
        List<?> parts = parts(next);
        partsByObject.put(next, parts);
        for (Object part : parts) {
          if (part != null && HAS_PARTS.get(part.getClass())) {
            queue.add(part);
          }
        }
      }
    }
  }

  /** The cost of a comparison, from 1 for a small state. */
  public int cost() {
    return 1 + partsByObject.values().stream().mapToInt(List::size).sum() / PARTS_PER_COST;
  }

  /** The most certain change since the contents were recorded. */
  public Optional<Change> change() {
    List<Change> changes = new ArrayList<>();
    partsByObject.forEach((object, before) -> compare(object, before, changes));
    return changes.stream().max(Comparator.comparing(Change::kind));
  }

  private void compare(Object object, List<?> before, List<Change> changes) {
    Class<?> type = object.getClass();
    List<Field> fields = FIELDS.get(type);
    List<?> now = parts(object);
    for (int i = 0; i < Math.max(before.size(), now.size()); i++) {
      if (before.size() != now.size() || !isSame(before.get(i), now.get(i))) {
        if (fields.isEmpty()) {
          if (before.size() == now.size() && createsElements(object, now, i)) {
            return;
          }
          changes.add(
              new Change(
                  "its " + type.getSimpleName(),
                  isOwnCollection(object) ? Kind.OWN_ELEMENTS : Kind.MODIFIED));
          return;
        }
        changes.add(
            new Change(
                type.getSimpleName() + "." + fields.get(i).getName(),
                before.get(i) == null ? Kind.INITIALIZED : Kind.MODIFIED));
      }
    }
  }

  /** A transforming view has new elements at each reading. */
  private static boolean createsElements(Object view, List<?> elements, int index) {
    if (isOfJdk(view.getClass())) {
      return false;
    }
    List<?> again = parts(view);
    return again.size() == elements.size() && !isSame(elements.get(index), again.get(index));
  }

  /** A concurrent map is usually a cache. */
  @SuppressWarnings("ReferenceEquality")
  private boolean isOwnCollection(Object object) {
    return hasElements(object.getClass())
        && !(object instanceof ConcurrentMap)
        && (object == state || partsByObject.get(state).stream().anyMatch(part -> part == object));
  }

  /**
   * Whether the state consists of final fields and immutable collections, so that no fold can
   * change it in place.
   */
  public boolean isFrozen() {
    return partsByObject.keySet().stream()
        .map(Object::getClass)
        .allMatch(type ->
            (!hasElements(type) || IMMUTABLE_COLLECTION.matcher(type.getName()).matches())
                && !PRINTED.contains(type)
                && FIELDS.get(type).stream()
                    .allMatch(field -> Modifier.isFinal(field.getModifiers())));
  }

  /**
   * Boxes and map entries may be new at each reading. An application's equals may compare only ids.
   */
  @SuppressWarnings("ReferenceEquality")
  private static boolean isSame(@Nullable Object before, @Nullable Object now) {
    return before == now
        || ((before instanceof Map.Entry
                || (before instanceof Comparable && isOfJdk(before.getClass())))
            && before.equals(now));
  }

  private static boolean hasElements(Class<?> type) {
    return type.isArray()
        || Collection.class.isAssignableFrom(type)
        || Map.class.isAssignableFrom(type);
  }

  private static List<?> parts(Object value) {
    try {
      if (value instanceof Collection<?> elements) {
        return Arrays.asList(elements.toArray());
      }
      if (value instanceof Map<?, ?> map) {
        List<@Nullable Object> parts = new ArrayList<>(map.keySet());
        parts.addAll(map.values());
        return Collections.unmodifiableList(parts);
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
        : FIELDS.get(value.getClass()).stream().map(field -> read(field, value)).toList();
  }

  private static boolean holdsState(Field field) {
    String name = field.getName();
    boolean isCache =
        (field.getType() == int.class && HASH_CODE.matcher(name).find())
            || field.getType().getName().equals("kotlin.Lazy");
    return !isCache
        && !field.isSynthetic()
        && !Modifier.isStatic(field.getModifiers())
        && !Modifier.isTransient(field.getModifiers());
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
