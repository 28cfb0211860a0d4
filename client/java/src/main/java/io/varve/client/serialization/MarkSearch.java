package io.varve.client.serialization;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import io.varve.client.commands.Personal;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.stream.Stream;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.type.TypeFactory;

/**
 * Finds out whether a type contains a {@link Personal} field at any depth. It uses no mapper,
 * because unmarked classes need not suit Jackson.
 */
final class MarkSearch {
  private static final TypeFactory TYPES = TypeFactory.createDefaultInstance();

  private MarkSearch() {}

  static boolean hasMarks(Class<?> type) {
    return hasMarks(TYPES.constructType(type));
  }

  static boolean hasMarks(JavaType root) {
    Set<JavaType> seen = new HashSet<>();
    // Generic classes can nest infinitely without repeating a type.
    Set<Class<?>> searched = new HashSet<>();
    Queue<JavaType> open = new ArrayDeque<>(List.of(root));
    while (!open.isEmpty()) {
      JavaType type = open.remove();
      if (!seen.add(type)) {
        continue;
      }
      open.addAll(type.getBindings().getTypeParameters());
      if (type.getContentType() != null) {
        open.add(type.getContentType());
      }
      if (searched.add(type.getRawClass()) && search(type, open)) {
        return true;
      }
    }
    return false;
  }

  /** Whether the class itself has a mark. Adds the types that its values may contain. */
  private static boolean search(JavaType type, Queue<JavaType> open) {
    try {
      List<Field> fields = fields(type.getRawClass());
      if (fields.stream().anyMatch(field -> field.isAnnotationPresent(Personal.class))) {
        return true;
      }
      subclasses(type.getRawClass()).map(TYPES::constructType).forEach(open::add);
      fields.forEach(field -> open.add(typeOf(field, type)));
      return false;
    } catch (LinkageError | TypeNotPresentException lacksOptionalDependency) {
      return false;
    }
  }

  /**
   * The instance fields, without those of the JDK's classes. Unlike values, marks need no access.
   */
  static List<Field> fields(Class<?> type) {
    List<Field> fields = new ArrayList<>();
    for (Class<?> at = type; at != null && !isJdk(at); at = at.getSuperclass()) {
      Stream.of(at.getDeclaredFields())
          .filter(field -> !Modifier.isStatic(field.getModifiers()) && !field.isSynthetic())
          .forEach(fields::add);
    }
    return fields;
  }

  static JavaType typeOf(Field field, JavaType owner) {
    return TYPES.resolveMemberType(
        field.getGenericType(), owner.findSuperType(field.getDeclaringClass()).getBindings());
  }

  static Stream<Class<?>> subclasses(Class<?> type) {
    JsonSubTypes declared = type.getAnnotation(JsonSubTypes.class);
    if (declared != null) {
      return Stream.of(declared.value()).map(JsonSubTypes.Type::value);
    }
    return type.isSealed() && !isJdk(type)
        ? Stream.of(type.getPermittedSubclasses())
        : Stream.empty();
  }

  static boolean isJdk(Class<?> type) {
    return type.getName().startsWith("java.");
  }
}
