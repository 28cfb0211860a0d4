package io.varve.client.serialization;

import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.introspect.AnnotatedClass;
import tools.jackson.databind.introspect.AnnotatedWithParams;
import tools.jackson.databind.introspect.NopAnnotationIntrospector;
import tools.jackson.databind.util.ClassUtil;

/**
 * Refuses Jackson 2's tree nodes and databind annotations. Jackson 3 does not know them, and would
 * write or read other JSON than the class declares.
 */
final class Jackson2Check extends NopAnnotationIntrospector {
  private static final long serialVersionUID = 1L;

  private static final String JACKSON_2 = "com.fasterxml.jackson.databind.";
  private static final String JACKSON_3 = "tools.jackson.databind.";

  @Override
  public @Nullable Object findSerializer(MapperConfig<?> config, Annotated annotated) {
    check(annotated);
    return null;
  }

  @Override
  public @Nullable Object findDeserializer(MapperConfig<?> config, Annotated annotated) {
    check(annotated);
    return null;
  }

  @Override
  public @Nullable Object findKeySerializer(MapperConfig<?> config, Annotated annotated) {
    check(annotated);
    return null;
  }

  @Override
  public @Nullable Object findKeyDeserializer(MapperConfig<?> config, Annotated annotated) {
    check(annotated);
    return null;
  }

  /** Checks a class with all its members, including those that Jackson takes for no property. */
  static void check(Annotated annotated) {
    if (!(annotated instanceof AnnotatedClass type) || MarkSearch.isJdk(type.getRawType())) {
      return;
    }
    for (Class<?> base : ClassUtil.findRawSuperTypes(type.getRawType(), null, true)) {
      if (base.getName().startsWith(JACKSON_2)) {
        throw new IllegalArgumentException(
            "%s is a %s of Jackson 2, but Varve uses Jackson 3: use the class from tools.jackson.databind"
                .formatted(type.getName(), base.getSimpleName()));
      }
    }
    checkAnnotations(type, type);
    type.fields().forEach(field -> checkAnnotations(type, field));
    type.memberMethods().forEach(method -> checkWithParameters(type, method));
    type.getConstructors().forEach(constructor -> checkWithParameters(type, constructor));
    type.getFactoryMethods().forEach(factory -> checkWithParameters(type, factory));
  }

  private static void checkWithParameters(AnnotatedClass type, AnnotatedWithParams member) {
    checkAnnotations(type, member);
    for (int i = 0; i < member.getParameterCount(); i++) {
      checkAnnotations(type, member.getParameter(i));
    }
  }

  private static void checkAnnotations(AnnotatedClass type, Annotated element) {
    List<String> names = element.annotations().map(one -> one.annotationType().getName()).toList();
    for (String name : names) {
      String counterpart = name.replace(JACKSON_2, JACKSON_3);
      if (name.startsWith(JACKSON_2) && !names.contains(counterpart)) {
        throw new IllegalArgumentException(
            "%s has @%s of Jackson 2, but Varve uses Jackson 3: use @%s"
                .formatted(type.getName(), name, counterpart));
      }
    }
  }
}
