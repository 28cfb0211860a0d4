package io.varve.client.serialization;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonTypeName;
import com.fasterxml.jackson.annotation.OptBoolean;
import io.varve.client.commands.EventType;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.Version;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.introspect.AnnotatedClass;
import tools.jackson.databind.introspect.NopAnnotationIntrospector;
import tools.jackson.databind.jsontype.NamedType;

/**
 * Gives the permitted classes of a sealed type stable Jackson type ids. Jackson's own annotations
 * take precedence.
 */
final class SealedTypeIntrospector extends NopAnnotationIntrospector {
  private static final long serialVersionUID = 1L;

  static final String PROPERTY = "@type";

  /** Jackson's versions differ in the parameters of the factory methods. */
  @JsonTypeInfo(
      use = JsonTypeInfo.Id.NAME,
      property = PROPERTY,
      requireTypeIdForSubtypes = OptBoolean.TRUE)
  private interface ByName {}

  private static final JsonTypeInfo.Value BY_NAME =
      JsonTypeInfo.Value.from(ByName.class.getAnnotation(JsonTypeInfo.class));

  @Override
  public Version version() {
    return Version.unknownVersion();
  }

  @Override
  public JsonTypeInfo.@Nullable Value findPolymorphicTypeInfo(
      MapperConfig<?> config, Annotated type) {
    return type instanceof AnnotatedClass && hasSubtypes(type.getRawType()) ? BY_NAME : null;
  }

  @Override
  public @Nullable List<NamedType> findSubtypes(MapperConfig<?> config, Annotated type) {
    Class<?> raw = type.getRawType();
    if (!hasSubtypes(raw)) {
      return null;
    }
    Map<String, Class<?>> names = new HashMap<>();
    List<NamedType> found = new ArrayList<>();
    collect(raw, raw, names, found);
    return found;
  }

  @Override
  public @Nullable String findTypeName(MapperConfig<?> config, AnnotatedClass type) {
    return nameOf(type.getRawType());
  }

  /** An enum whose constants have bodies is sealed too, as is {@code ZoneId}: each is one type. */
  private static boolean hasSubtypes(Class<?> type) {
    return type.isSealed() && !type.isEnum() && !MarkSearch.isJdk(type);
  }

  private static void collect(
      Class<?> sealed, Class<?> type, Map<String, Class<?>> names, List<NamedType> found) {
    for (Class<?> permitted : type.getPermittedSubclasses()) {
      if (hasSubtypes(permitted)) {
        collect(sealed, permitted, names, found);
        continue;
      }
      String name = nameOf(permitted);
      if (name == null) {
        throw new IllegalArgumentException(
            permitted.getName()
                + " has no stable name within the sealed "
                + sealed.getName()
                + ": annotate it with @TypeName(\"…\") or @EventType(\"…\")");
      }
      add(sealed, permitted, name, names, found);
      EventType event = permitted.getAnnotation(EventType.class);
      if (event != null
          && !permitted.isAnnotationPresent(TypeName.class)
          && !permitted.isAnnotationPresent(JsonTypeName.class)) {
        for (String former : event.formerly()) {
          add(sealed, permitted, former, names, found);
        }
      }
    }
  }

  private static void add(
      Class<?> sealed,
      Class<?> permitted,
      String name,
      Map<String, Class<?>> names,
      List<NamedType> found) {
    Class<?> other = names.putIfAbsent(name, permitted);
    if (other != null && other != permitted) {
      throw new IllegalArgumentException(
          other.getName()
              + " and "
              + permitted.getName()
              + " have the same name '"
              + name
              + "' within the sealed "
              + sealed.getName()
              + ": rename one");
    }
    found.add(new NamedType(permitted, name));
  }

  private static @Nullable String nameOf(Class<?> type) {
    TypeName own = type.getAnnotation(TypeName.class);
    if (own != null) {
      return own.value();
    }
    JsonTypeName jackson = type.getAnnotation(JsonTypeName.class);
    if (jackson != null) {
      return jackson.value();
    }
    EventType event = type.getAnnotation(EventType.class);
    if (event != null) {
      return event.value().isEmpty() ? type.getSimpleName() : event.value();
    }
    return null;
  }
}
