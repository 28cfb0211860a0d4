package io.varve.client.serialization;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** The fields in which an event object keeps its state. Thread-safe. */
final class InstanceFields {

  private static final ClassValue<List<Field>> OF_CLASS =
      new ClassValue<>() {
        @Override
        protected List<Field> computeValue(Class<?> type) {
          List<Field> fields = new ArrayList<>();
          for (Class<?> at = type; at != null; at = at.getSuperclass()) {
            for (Field field : at.getDeclaredFields()) {
              if ((field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0
                  && !field.isSynthetic()
                  && field.trySetAccessible()) {
                fields.add(field);
              }
            }
          }
          return List.copyOf(fields);
        }
      };

  private InstanceFields() {}

  static List<Field> of(Class<?> type) {
    return OF_CLASS.get(type);
  }

  static @Nullable Object value(Field field, Object holder) {
    try {
      return field.get(holder);
    } catch (IllegalAccessException cannotHappen) {
      throw new IllegalStateException(cannotHappen);
    }
  }

  /** Whether a value is one that JSON leaves out: null, or an empty Optional of any kind. */
  static boolean isAbsent(@Nullable Object value) {
    return value == null
        || (value instanceof Optional<?> any && any.isEmpty())
        || (value instanceof OptionalInt small && small.isEmpty())
        || (value instanceof OptionalLong large && large.isEmpty())
        || (value instanceof OptionalDouble real && real.isEmpty());
  }
}
