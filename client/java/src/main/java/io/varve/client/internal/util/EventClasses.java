package io.varve.client.internal.util;

import java.lang.reflect.Modifier;
import java.util.stream.Stream;
import tools.jackson.databind.util.ClassUtil;

/** Relations between the classes of events and of their values. */
public final class EventClasses {
  private EventClasses() {}

  /** Returns a class itself or, for a sealed type, its permitted classes at any depth. */
  public static Stream<Class<?>> concrete(Class<?> type) {
    if (type.isSealed() && !type.isEnum()) {
      return Stream.of(type.getPermittedSubclasses()).flatMap(EventClasses::concrete);
    }
    return Modifier.isAbstract(type.getModifiers()) ? Stream.empty() : Stream.of(type);
  }

  /** Returns a primitive type's wrapper, and any other class unchanged. */
  public static Class<?> boxed(Class<?> type) {
    return type.isPrimitive() ? ClassUtil.wrapperType(type) : type;
  }
}
