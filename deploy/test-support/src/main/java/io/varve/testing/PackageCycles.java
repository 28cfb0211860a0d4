package io.varve.testing;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.lang.ArchRule;

/**
 * Forbids cycles between packages. Each module checks its own, so that a cycle fails the build
 * there and not at its end.
 */
public final class PackageCycles {
  /**
   * Two cycles are part of the client's public API, which cannot move: its builder makes the
   * implementation, and events and commands are annotated in each other's packages.
   */
  public static final ArchRule NONE =
      slices()
          .matching("io.varve.(**)")
          .should()
          .beFreeOfCycles()
          .ignoreDependency(
              resideInAPackage("io.varve.client"), resideInAPackage("io.varve.client.internal.."))
          .ignoreDependency(
              resideInAPackage("io.varve.client.serialization"),
              resideInAPackage("io.varve.client.commands"))
          .as("no cycle goes through several packages");

  private PackageCycles() {}

  /** Fails if a cycle goes through these packages or those within them, tests left out. */
  public static void assertNone(String... packages) {
    NONE.check(production(packages));
  }

  /** The classes of these packages, without tests, also those that come as a jar. */
  public static JavaClasses production(String... packages) {
    return new ClassFileImporter()
        .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
        .withImportOption(location -> !location.contains("-tests.jar"))
        .withImportOption(location -> !location.contains("/io/varve/testing/"))
        .importPackages(packages);
  }
}
