package io.varve.client;

import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Compares the client's public API with {@code api.txt}. {@code -Dvarve.api=accept} adds new
 * declarations to that baseline.
 */
class ApiBaselineTest {
  private static final Path BASELINE = Path.of("api.txt");

  @Test
  void publicApiMatchesBaseline() throws Exception {
    TreeSet<String> now = new TreeSet<>();
    for (Class<?> type : PublicApiTest.publicTypes()) {
      describe(type, now);
    }
    ApiBaseline.check(BASELINE, now);
  }

  private static void describe(Class<?> type, Set<String> api) {
    String above =
        Stream.concat(
                Stream.ofNullable(type.getGenericSuperclass()),
                Stream.of(type.getGenericInterfaces()))
            .map(Type::getTypeName)
            .collect(Collectors.joining(", "));
    // Only newer JDKs print these modifiers.
    String declaration = type.toGenericString().replaceFirst(" (non-)?sealed ", " ");
    api.add(declaration + (above.isEmpty() ? "" : " is " + above));
    for (Field field : type.getDeclaredFields()) {
      if (isVisible(field.getModifiers()) && !field.isSynthetic()) {
        api.add(field.toGenericString());
      }
    }
    for (Constructor<?> constructor : type.getDeclaredConstructors()) {
      add(constructor, api);
    }
    for (Method method : type.getDeclaredMethods()) {
      add(method, api);
    }
  }

  private static void add(Executable member, Set<String> api) {
    if (isVisible(member.getModifiers()) && !member.isSynthetic()) {
      api.add(member.toGenericString());
    }
  }

  private static boolean isVisible(int modifiers) {
    return Modifier.isPublic(modifiers) || Modifier.isProtected(modifiers);
  }
}
