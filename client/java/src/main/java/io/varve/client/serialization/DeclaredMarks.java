package io.varve.client.serialization;

import com.fasterxml.jackson.annotation.JsonAnyGetter;
import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.varve.client.commands.EventTag;
import io.varve.client.commands.Key;
import io.varve.client.commands.Personal;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.PropertyName;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.annotation.JsonSerialize;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.introspect.BeanPropertyDefinition;

/** Checks the {@link Personal} marks of one event class, and turns them into JSON pointers. */
final class DeclaredMarks {
  private static final int MAX_POINTERS = 32;
  private static final int MAX_DEPTH = 30;
  private static final Set<Class<?>> OPTIONALS =
      Set.of(Optional.class, OptionalInt.class, OptionalLong.class, OptionalDouble.class);

  /**
   * A marked field. It and its subject have a pointer for each name or alias.
   *
   * @param subject empty for the source
   */
  record Mark(String where, List<String> pointers, List<String> subject, Optional<String> tagName) {
    /** Whether erasing this field erases the value at any of the pointers. */
    boolean covers(List<String> others) {
      return others.stream()
          .anyMatch(
              other -> pointers.stream().anyMatch(own -> (other + "/").startsWith(own + "/")));
    }
  }

  /** A JSON object within the event, or the event itself. */
  private record Scope(
      JavaType type, String where, List<String> pointers, boolean repeated, @Nullable Scope outer) {
    Stream<Scope> outwards() {
      return Stream.iterate(this, Objects::nonNull, Scope::outer);
    }
  }

  private static final ClassValue<Boolean> IS_MARKED =
      new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> event) {
          // Most classes have no marks, and then need no mapper.
          return MarkSearch.hasMarks(event) && !of(event, JsonEventSerializer.standard()).isEmpty();
        }
      };

  private final JsonEventSerializer json;
  private final SerializationConfig config;
  private final List<Mark> marks = new ArrayList<>();

  private DeclaredMarks(JsonEventSerializer json) {
    this.json = json;
    this.config = json.mapper().serializationConfig();
  }

  /** Returns whether a class has marks. Throws {@link IllegalArgumentException} for a bad one. */
  static boolean check(Class<?> event) {
    return IS_MARKED.get(event);
  }

  static List<Mark> of(Class<?> event, JsonEventSerializer json) {
    if (!MarkSearch.hasMarks(event)) {
      return List.of();
    }
    DeclaredMarks walk = new DeclaredMarks(json);
    Scope root =
        new Scope(walk.config.constructType(event), event.getName(), List.of(""), false, null);
    Optional<String> obstacle = walk.reshaping(root.type);
    if (obstacle.isPresent()) {
      throw refused(root.where, "has @Personal fields, but " + obstacle.get());
    }
    walk.addMarks(root);
    walk.checkTogether(event);
    return List.copyOf(walk.marks);
  }

  private void addMarks(Scope scope) {
    for (Field field : MarkSearch.fields(scope.type.getRawClass())) {
      boolean marked = field.isAnnotationPresent(Personal.class);
      if (marked) {
        marks.add(mark(scope, field));
      }
      JavaType type = MarkSearch.typeOf(field, scope.type);
      if (isStored(field) && MarkSearch.hasMarks(type)) {
        addNested(scope, field, type, marked);
      }
    }
  }

  private void addNested(Scope scope, Field field, JavaType declared, boolean marked) {
    JavaType type = unwrapped(declared);
    StringBuilder wildcards = new StringBuilder();
    for (int i = 0; type.isContainerType() && i < MAX_DEPTH; i++) {
      wildcards.append("/*");
      type = unwrapped(type.getContentType());
    }
    Scope inner =
        new Scope(
            type,
            where(scope, field),
            pointers(scope, field).stream().map(pointer -> pointer + wildcards).toList(),
            scope.repeated || !wildcards.isEmpty(),
            scope);
    Optional<String> obstacle =
        obstacle(scope, type).or(() -> reshaping(property(scope, field).getAccessor()));
    if (obstacle.isEmpty()) {
      addMarks(inner);
    } else if (!marked) {
      throw refused(
          inner.where,
          "contains @Personal fields, but " + obstacle.get() + ": mark this component as a whole");
    }
  }

  /** Why the fields of a nested type have no fixed pointers. */
  private Optional<String> obstacle(Scope scope, JavaType type) {
    Class<?> raw = type.getRawClass();
    if (type.isAbstract() || MarkSearch.isJdk(raw) || MarkSearch.subclasses(raw).count() > 0) {
      return Optional.of("its values can be of several classes");
    }
    if (scope.outwards().anyMatch(outer -> outer.type.equals(type))
        || scope.outwards().count() > MAX_DEPTH) {
      return Optional.of("it is recursive");
    }
    return reshaping(type);
  }

  private Optional<String> reshaping(JavaType type) {
    BeanDescription description = json.describe(type);
    if (description.findJsonValueAccessor() != null) {
      return Optional.of("@JsonValue changes its JSON");
    }
    return reshaping(description.getClassInfo())
        .or(() ->
            json.hasCustomSerializer(type)
                ? Optional.of("a custom serializer changes its JSON")
                : Optional.empty());
  }

  private static Optional<String> reshaping(Annotated annotated) {
    JsonTypeInfo typeInfo = annotated.getAnnotation(JsonTypeInfo.class);
    JsonFormat format = annotated.getAnnotation(JsonFormat.class);
    if (annotated.hasAnnotation(JsonSerialize.class)) {
      return Optional.of("@JsonSerialize changes its JSON");
    } else if (typeInfo != null && typeInfo.include().name().startsWith("WRAPPER")) {
      return Optional.of("@JsonTypeInfo wraps its JSON");
    } else if (format != null && format.shape() == JsonFormat.Shape.ARRAY) {
      return Optional.of("@JsonFormat makes it an array");
    }
    return Optional.empty();
  }

  private Mark mark(Scope scope, Field field) {
    String where = where(scope, field);
    if (!canBeNull(field)) {
      throw refused(
          where, "is @Personal, so an erasure sets it to null: make it an Optional or @Nullable");
    }
    if (field.isAnnotationPresent(Key.class)) {
      throw refused(where, "is @Personal and the @Key, but a source's name cannot be erased");
    }
    String subject = field.getAnnotation(Personal.class).of();
    return new Mark(
        where,
        pointers(scope, field),
        subject.isEmpty() ? List.of() : subject(scope, subject, where),
        scope.outer == null ? tagName(field) : Optional.empty());
  }

  private List<String> subject(Scope innermost, String name, String where) {
    String mark = "is @Personal of '" + name + "', ";
    for (Scope scope : innermost.outwards().toList()) {
      for (Field field : MarkSearch.fields(scope.type.getRawClass())) {
        if (!field.getName().equals(name)) {
          continue;
        }
        if (scope.repeated) {
          throw refused(
              where, mark + "which is in a collection or map: append an event for each person");
        }
        if (unwrapped(MarkSearch.typeOf(field, scope.type)).isContainerType()) {
          throw refused(where, mark + "which must be one id, not a collection");
        }
        return pointers(scope, field);
      }
    }
    throw refused(where, mark + "but neither its class nor an enclosing one has that component");
  }

  private void checkTogether(Class<?> event) {
    if (event.isAnnotationPresent(Personal.None.class) && !marks.isEmpty()) {
      throw refused(marks.get(0).where, "is @Personal, but its event type is @Personal.None");
    }
    if (marks.stream().mapToInt(mark -> mark.pointers.size()).sum() > MAX_POINTERS) {
      throw refused(
          event.getName(),
          "has more than 32 @Personal fields and aliases: mark a record that groups them");
    }
    for (Mark mark : marks) {
      for (Mark other : marks) {
        if (!other.subject.equals(mark.subject)
            && other.covers(mark.subject)
            && !other.covers(mark.pointers)) {
          throw refused(
              mark.where,
              "could not be found once another person's erasure has removed its subject, "
                  + other.where);
        }
      }
      mark.tagName.ifPresent(name -> checkTag(event, mark, name));
    }
  }

  /** An erasure removes all tags of a name. */
  private void checkTag(Class<?> event, Mark mark, String name) {
    if (name.contains(":")) {
      throw refused(mark.where, "is @Personal, so its tag's name must have no colon: " + name);
    }
    for (Field field : MarkSearch.fields(event)) {
      String where = event.getName() + "." + field.getName();
      if (tagName(field).filter(other -> (other + ":").startsWith(name + ":")).isPresent()
          && marks.stream()
              .noneMatch(
                  other -> other.where.equals(where) && other.subject.equals(mark.subject))) {
        throw refused(
            mark.where,
            "shares the tag name '%s' with %s, which is not @Personal of the same subject: rename one tag"
                .formatted(name, field.getName()));
      }
    }
  }

  private List<String> pointers(Scope scope, Field field) {
    BeanPropertyDefinition property = property(scope, field);
    List<PropertyName> aliases =
        config.getAnnotationIntrospector().findPropertyAliases(config, property.getAccessor());
    return Stream.concat(
            Stream.of(property.getName()),
            Stream.ofNullable(aliases).flatMap(List::stream).map(PropertyName::getSimpleName))
        .distinct()
        .map(name -> name.replace("~", "~0").replace("/", "~1"))
        .flatMap(token -> scope.pointers.stream().map(pointer -> pointer + "/" + token))
        .toList();
  }

  private BeanPropertyDefinition property(Scope scope, Field field) {
    return json.describe(scope.type).findProperties().stream()
        .filter(property -> property.getInternalName().equals(field.getName()))
        .filter(property -> property.getAccessor() != null)
        .filter(property -> !property.getAccessor().hasAnnotation(JsonUnwrapped.class))
        .filter(property -> !property.getAccessor().hasAnnotation(JsonAnyGetter.class))
        .findFirst()
        .orElseThrow(() ->
            refused(
                where(scope, field),
                "is needed to erase personal data, but has no JSON property of its own"));
  }

  private static JavaType unwrapped(JavaType type) {
    return type.hasRawClass(Optional.class) ? unwrapped(type.containedTypeOrUnknown(0)) : type;
  }

  private static boolean isStored(Field field) {
    return !Modifier.isTransient(field.getModifiers())
        && !field.isAnnotationPresent(JsonIgnore.class);
  }

  private static boolean canBeNull(Field field) {
    return OPTIONALS.contains(field.getType())
        || (!field.getType().isPrimitive()
            && Stream.of(field.getAnnotations(), field.getAnnotatedType().getAnnotations())
                .flatMap(Stream::of)
                .anyMatch(one -> one.annotationType().getSimpleName().equals("Nullable")));
  }

  private static Optional<String> tagName(Field field) {
    return Optional.ofNullable(field.getAnnotation(EventTag.class))
        .map(tag -> tag.value().isEmpty() ? field.getName() : tag.value());
  }

  private static String where(Scope scope, Field field) {
    return scope.where + "." + field.getName();
  }

  private static IllegalArgumentException refused(String where, String why) {
    return new IllegalArgumentException(where + " " + why);
  }
}
