package io.varve.testing;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.lang.ArchRule;

/** Forbids package cycles. Each module checks its own packages, so that the build fails early. */
public final class PackageCycles {
  /**
   * Allows only the cycles fixed by the client's public API: its classes create their
   * implementations, and events and commands use annotations from each other's packages.
   */
  public static final ArchRule NONE =
      slices()
          .matching("io.varve.(**)")
          .should()
          .beFreeOfCycles()
          .ignoreDependency(
              resideInAPackage("io.varve.client"), resideInAPackage("io.varve.client.internal.."))
          .ignoreDependency(
              resideInAPackage("io.varve.client.projections"),
              resideInAPackage("io.varve.client.internal.projections.."))
          .ignoreDependency(
              resideInAPackage("io.varve.client.serialization"),
              resideInAPackage("io.varve.client.commands"))
          .ignoreDependency(
              resideInAPackage("io.varve.client.aggregates"),
              resideInAPackage("io.varve.client.internal.aggregates"))
          .as("no cycle goes through several packages");

  private PackageCycles() {}

  /** Fails on a cycle among these packages and their subpackages, ignoring tests. */
  public static void assertNone(String... packages) {
    NONE.check(production(packages));
  }

  /** Imports these packages' classes, excluding tests, test jars and shaded libraries. */
  public static JavaClasses production(String... packages) {
    return new ClassFileImporter()
        .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
        .withImportOption(location -> !location.contains("-tests.jar"))
        .withImportOption(location -> !location.contains("/io/varve/testing/"))
        .withImportOption(location -> !location.contains("/io/varve/shaded/"))
        .importPackages(packages);
  }
}
