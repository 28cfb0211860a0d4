package io.varve.client.internal.events;

import com.fasterxml.jackson.databind.util.ClassUtil;
import io.varve.client.serialization.EventTypeId;
import io.varve.client.serialization.EventTypes;
import java.lang.reflect.Modifier;
import java.util.Optional;
import java.util.stream.Stream;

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

  /** Returns the class of the next generation, if a class's events are upcast. */
  public static Optional<Class<?>> upcastTo(Class<?> type, EventTypes types) {
    EventTypeId id = types.idOf(type);
    return types.classOf(new EventTypeId(id.name(), id.generation() + 1));
  }

  /** Returns a primitive type's wrapper, and any other class unchanged. */
  public static Class<?> boxed(Class<?> type) {
    return type.isPrimitive() ? ClassUtil.wrapperType(type) : type;
  }
}
