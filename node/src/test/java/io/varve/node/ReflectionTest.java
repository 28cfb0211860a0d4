package io.varve.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import io.varve.testing.PackageCycles;
import java.lang.reflect.Field;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Reflection is confined to the few classes that resolve internals once, when they load. */
@Tag("integration")
class ReflectionTest {
  /** A VarHandle on a byte array or on an accessible field does not count as reflection. */
  private static final Pattern REFLECTIVE =
      Pattern.compile(
          "java\\.lang\\.reflect\\.|sun\\.misc\\.Unsafe|.*\\.ReflectionUtils\\."
              + "|java\\.lang\\.Class\\.(forName|get(Declared)?(Field|Method|Constructor))"
              + "|java\\.lang\\.invoke\\.(MethodHandle\\.|MethodHandles\\.privateLookupIn)");

  private static final JavaClasses PRODUCTION =
      PackageCycles.production("io.varve.statemachine", "io.varve.node");

  @Test
  void onlyTheInternalsClassesUseReflection() {
    List<String> users =
        PRODUCTION.stream()
            .filter(ReflectionTest::usesReflection)
            .map(type -> type.getName().replaceAll(".*\\.|\\$.*", ""))
            .toList();

    assertThat(users)
        .contains("RatisInternals")
        .isSubsetOf("RatisInternals", "RocksDbInternals", "DirectIo");
  }

  /** JDK 26 warns of reflective writes to final fields, and a later JDK will refuse them. */
  @Test
  void noFieldIsWrittenByReflection() {
    assertThat(PRODUCTION.stream().flatMap(type -> type.getAccessesFromSelf().stream()))
        .filteredOn(access -> access.getTargetOwner().isEquivalentTo(Field.class))
        .isNotEmpty()
        .noneMatch(access -> access.getName().matches("set(?!Accessible).*"));
  }

  private static boolean usesReflection(JavaClass type) {
    return type.getAccessesFromSelf().stream()
        .anyMatch(access -> REFLECTIVE.matcher(access.getTarget().getFullName()).lookingAt());
  }
}
