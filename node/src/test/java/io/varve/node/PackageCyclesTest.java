package io.varve.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.varve.node.offender.Offender;
import io.varve.testing.PackageCycles;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** No cycle goes through the packages of {@code statemachine} and {@code node}. */
@Tag("integration")
public class PackageCyclesTest {
  @Test
  void packagesHaveNoCycles() {
    PackageCycles.assertNone("io.varve.statemachine", "io.varve.node");
  }

  /** Proves that the rule can fail. */
  @Test
  void seededCycleIsDetected() {
    JavaClasses offenders =
        new ClassFileImporter().importClasses(Offender.class, OffendersFriend.class);

    assertThat(offenders).hasSize(2);
    assertThatThrownBy(() -> PackageCycles.NONE.check(offenders))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("Cycle detected");
  }

  /** Depends on a package that depends on this one. */
  public static final class OffendersFriend {
    Class<?> friend() {
      return Offender.class;
    }
  }
}
