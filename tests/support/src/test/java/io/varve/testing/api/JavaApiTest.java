package io.varve.testing.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Seeds changes in a small library, and checks what its baseline makes of each. */
class JavaApiTest {
  private static final Map<String, String> SOURCES =
      Map.of(
          "Api.java",
          """
          package lib;
          import java.lang.annotation.*;
          public class Api extends Base<String> implements Cloneable {
            public static final int LIMIT = 10;
            public Api() {}
            public java.util.List<String> read(int... positions) { return null; }
            protected void hook() {}
            private void secret() {}
            public record Point(int x, int y) {}
            public enum Mode { FAST, SAFE }
            public sealed interface Result {}
            public record Done() implements Result {}
            public interface Handler { void handle(); default void close() { } }
            public abstract static class Task { protected abstract void run(); }
            @Retention(RetentionPolicy.RUNTIME) @Target({ElementType.TYPE, ElementType.METHOD})
            public @interface Tag { String value(); int order() default 1; }
          }
          class Base<T> implements java.io.Serializable { public T inherited() { return null; } }
          """,
          "Helper.java",
          "package lib.internal.io; public class Helper { public void help() {} }");

  @TempDir static Path directory;

  private static Set<String> released;

  @BeforeAll
  static void release() throws IOException {
    released = apiWith("", "");
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          removed method         | public java.util | java.util | read(
          changed type argument  | List<String> | List<Long> | read(
          lost varargs           | int... | int[] | read(
          new checked exception  | positions) | positions) throws Exception | read(
          removed constructor    | public Api() | Api() | Api()
          final method           | protected void hook | protected final void hook | hook()
          final class            | public class Api | public final class Api | is public class
          changed constant       | = 10 | = 9 | LIMIT
          lost interface         | implements Cloneable | '' | Cloneable
          lost hidden interface  | implements java.io.Serializable | '' | Serializable
          lost inherited method  | public T inherited | T inherited | String inherited()
          new record component   | int y) {} | int y, int z) { public Point(int x, int y) { this(x, y, 0); } } | components
          swapped components     | int x, int y | int y, int x | components
          new enum constant      | SAFE | SAFE, SLOW | constants
          new sealed case        | public record Done | public record Lost() implements Result {} public record Done | permits
          new hidden sealed case | public record Done | record Lost() implements Result {} public record Done | permits
          new abstract method    | void handle(); | void handle(); void flush(); | Handler requires
          inherited abstract one | interface Handler | interface Handler extends Runnable | Handler requires
          lost default method    | default void close() { } | void close(); | Handler requires
          new method of a task   | void run(); | void run(); protected abstract void stop(); | Task requires
          sealed interface       | public interface Handler | record Own() implements Handler { public void handle() {} } public sealed interface Handler | Handler requires
          removed element        | int order() default 1; | '' | order()
          removed default        | default 1 | '' | defaults order
          changed default        | default 1 | default 2 | defaults order
          new required element   | String value(); | String value(); String name(); | Tag requires
          lost target            | ', ElementType.METHOD' | '' | targets METHOD
          shorter retention      | RUNTIME | CLASS | retention
          """)
  void breakIsRejectedEvenWhenAccepting(
      String change, String text, String replacement, String reported) throws IOException {
    Path baseline = baseline();
    Set<String> api = apiWith(text, replacement);

    assertThatThrownBy(() -> ApiBaseline.check(baseline, api, true), change)
        .hasMessageStartingWith("breaking change")
        .hasMessageContaining(reported);
    assertThat(Files.readAllLines(baseline)).containsExactlyElementsOf(released);
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          new package          | lib.internal.io | lib.io | lib.io.Helper
          new method           | private void | public void | secret()
          new interface        | Cloneable | Cloneable, java.util.RandomAccess | RandomAccess
          new default method   | void handle(); | void handle(); default void flush() {} | flush()
          new optional element | String value(); | String value(); long size() default 0; | size()
          new target           | ElementType.METHOD | ElementType.METHOD, ElementType.FIELD | FIELD
          """)
  void additionFailsUntilAccepted(String change, String text, String replacement, String reported)
      throws IOException {
    Path baseline = baseline();
    Set<String> api = apiWith(text, replacement);

    assertThatThrownBy(() -> ApiBaseline.check(baseline, api, false), change)
        .hasMessageStartingWith("new declarations")
        .hasMessageContaining(reported);
    ApiBaseline.check(baseline, api, true);
    ApiBaseline.check(baseline, api, false);
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          deprecation               | public | @Deprecated public
          synchronization           | protected void | protected synchronized void
          renamed private method    | secret | hidden
          renamed hidden superclass | Base | Parent
          moved internal class      | lib.internal.io | lib.internal
          body of an enum constant  | FAST | FAST {}
          """)
  void compatibleChangeKeepsTheBaseline(String change, String text, String replacement)
      throws IOException {
    assertThat(apiWith(text, replacement)).as(change).isEqualTo(released);
  }

  @Test
  void directoryWithoutClassesIsAnError(@TempDir Path empty) {
    assertThatThrownBy(() -> JavaApi.of(empty, List.of())).hasMessage("no classes in " + empty);
  }

  private static Path baseline() throws IOException {
    return Files.write(directory.resolve("api.txt"), released);
  }

  private static Set<String> apiWith(String text, String replacement) throws IOException {
    assertThat(SOURCES.values()).anyMatch(source -> source.contains(text));
    Path build = Files.createTempDirectory(directory, "build");
    List<String> arguments =
        new ArrayList<>(List.of("-proc:none", "-cp", build.toString(), "-d", build.toString()));
    for (Map.Entry<String, String> source : SOURCES.entrySet()) {
      Path file = build.resolve(source.getKey());
      Files.writeString(file, source.getValue().replace(text, replacement));
      arguments.add(file.toString());
    }
    assertThat(
            ToolProvider.getSystemJavaCompiler()
                .run(null, null, null, arguments.toArray(String[]::new)))
        .as("javac's exit code")
        .isZero();
    return JavaApi.of(build, List.of()).declarations();
  }
}
