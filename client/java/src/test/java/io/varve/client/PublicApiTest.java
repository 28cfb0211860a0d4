package io.varve.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaModifier;
import io.varve.testing.PackageCycles;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.GenericArrayType;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.lang.reflect.WildcardType;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/**
 * Checks that the public API exposes only JDK types, its own public types, and the types that
 * configure JSON, metrics and tracing.
 */
class PublicApiTest {

  private static List<Class<?>> publicTypes;

  @BeforeAll
  static void loadPublicTypes() {
    publicTypes =
        PackageCycles.production("io.varve.client").stream()
            .filter(type -> !type.getPackageName().contains(".internal") && isExposed(type))
            .<Class<?>>map(JavaClass::reflect)
            .toList();
  }

  private static boolean isExposed(JavaClass type) {
    return type.getModifiers().contains(JavaModifier.PUBLIC)
        && type.getEnclosingClass().map(PublicApiTest::isExposed).orElse(true);
  }

  private static boolean allowed(Class<?> type) {
    return type.isPrimitive()
        || type.getName().startsWith("java.")
        || type.getName().startsWith("javax.sql.")
        || type.getName().startsWith("tools.jackson.databind.json.JsonMapper")
        || type.getName().equals("com.codahale.metrics.MetricRegistry")
        || type.getName().equals("io.opentelemetry.api.OpenTelemetry")
        || publicTypes.stream().anyMatch(own -> own.getPackageName().equals(type.getPackageName()));
  }

  @Test
  void exposesNoGrpcProtobufOrInternalTypes() {
    Set<String> leaks = new TreeSet<>();
    assertThat(publicTypes).contains(VarveClient.class, Event.class, AppendResult.Appended.class);
    for (Class<?> type : publicTypes) {
      for (Type named : signatureTypes(type)) {
        for (Class<?> raw : rawTypes(named)) {
          if (!allowed(raw)) {
            leaks.add(type.getName() + " → " + raw.getName());
          }
        }
      }
    }
    assertThat(leaks).isEmpty();
  }

  @Test
  void detectsSeededTypeLeak() {
    assertThat(signatureTypes(Leaky.class))
        .anyMatch(type -> rawTypes(type).contains(io.grpc.Status.class));
    assertThat(allowed(io.grpc.Status.class)).isFalse();
  }

  /** A seeded leak that the check must detect. */
  @SuppressWarnings("unused")
  public interface Leaky {
    List<? extends Set<io.grpc.Status[]>> leak();
  }

  @Test
  void exceptionsAreFinalOrSealedAndCoverEveryErrorCode() throws Exception {
    Set<ErrorCode> codes = new TreeSet<>();
    for (Class<?> type : publicTypes) {
      if (VarveException.class.isAssignableFrom(type) && type != VarveException.class) {
        assertThat(type.getSimpleName()).endsWith("Exception");
        // Applications cannot add subclasses.
        assertThat(Modifier.isFinal(type.getModifiers()) || type.isSealed())
            .as(type.getName())
            .isTrue();
        codes.add(code(type));
      }
    }
    assertThat(codes).containsExactlyInAnyOrder(ErrorCode.values());
  }

  private static ErrorCode code(Class<?> type) throws ReflectiveOperationException {
    Constructor<?> constructor = type.getConstructors()[0];
    Object[] arguments =
        Arrays.stream(constructor.getParameterTypes())
            .map(parameter -> {
              if (parameter == String.class) {
                return "";
              }
              if (parameter == long.class) {
                return 0L;
              }
              if (parameter == java.time.Duration.class) {
                return java.time.Duration.ZERO;
              }
              if (parameter == java.util.Optional.class) {
                return java.util.Optional.empty();
              }
              if (parameter == List.class) {
                return List.of();
              }
              if (parameter == AppendResult.Conflict.class) {
                return new AppendResult.Conflict(List.of());
              }
              return null;
            })
            .toArray();
    return ((VarveException) constructor.newInstance(arguments)).code();
  }

  private static Set<Type> signatureTypes(Class<?> type) {
    Set<Type> types = new LinkedHashSet<>();
    if (type.getGenericSuperclass() != null) {
      types.add(type.getGenericSuperclass());
    }
    types.addAll(Arrays.asList(type.getGenericInterfaces()));
    for (Method method : type.getDeclaredMethods()) {
      if (visible(method.getModifiers()) && !method.isSynthetic()) {
        types.add(method.getGenericReturnType());
        types.addAll(Arrays.asList(method.getGenericParameterTypes()));
        types.addAll(Arrays.asList(method.getGenericExceptionTypes()));
      }
    }
    for (Constructor<?> constructor : type.getDeclaredConstructors()) {
      if (visible(constructor.getModifiers())) {
        types.addAll(Arrays.asList(constructor.getGenericParameterTypes()));
      }
    }
    for (Field field : type.getDeclaredFields()) {
      if (visible(field.getModifiers())) {
        types.add(field.getGenericType());
      }
    }
    return types;
  }

  private static boolean visible(int modifiers) {
    return Modifier.isPublic(modifiers) || Modifier.isProtected(modifiers);
  }

  private static Set<Class<?>> rawTypes(Type type) {
    Set<Class<?>> raw = new LinkedHashSet<>();
    collect(type, raw);
    return raw;
  }

  private static void collect(Type type, Set<Class<?>> into) {
    if (type instanceof Class<?> plain) {
      into.add(plain.isArray() ? plain.getComponentType() : plain);
    } else if (type instanceof ParameterizedType parameterized) {
      collect(parameterized.getRawType(), into);
      for (Type argument : parameterized.getActualTypeArguments()) {
        collect(argument, into);
      }
    } else if (type instanceof GenericArrayType array) {
      collect(array.getGenericComponentType(), into);
    } else if (type instanceof WildcardType wildcard) {
      for (Type bound : wildcard.getUpperBounds()) {
        collect(bound, into);
      }
      for (Type bound : wildcard.getLowerBounds()) {
        collect(bound, into);
      }
    } else if (type instanceof TypeVariable<?>) {
      into.add(Object.class);
    }
  }
}
