package io.varve.testing;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Copies the npm package in {@code client/typescript}, so that tests can run in parallel. */
public final class TypeScriptPackage {
  private static final String HOME = "client/typescript";
  private static final List<String> SOURCES =
      List.of(
          HOME + "/src",
          HOME + "/test",
          "docs/typescript-databases.md",
          "proto/buf.yaml",
          "proto/src/main/protobuf",
          "eslint.config.mjs");

  private TypeScriptPackage() {}

  /**
   * Copies the package and its build inputs into an empty directory, and installs its dependencies.
   *
   * @return the package's directory
   */
  public static Path copy(Path into) throws IOException, InterruptedException {
    NodePackages.requireNode();
    copyAll(SOURCES, into);
    NodePackages.install(Checkout.file(HOME), into.resolve(HOME));
    return into.resolve(HOME);
  }

  /**
   * Copies and compiles the package.
   *
   * @return the package's directory, where {@code test/NAME.ts} compiles to {@code
   *     target/test/NAME.js}
   */
  public static Path build(Path into) throws IOException, InterruptedException {
    Path copy = copy(into);
    Programs.run(List.of("npm", "--prefix", copy.toString(), "run", "build"));
    return copy;
  }

  /** Builds the package under an empty directory, where scripts can then import it by name. */
  public static void install(Path project) throws IOException, InterruptedException {
    Path built = build(Files.createDirectory(project.resolve("clone")));
    Files.createSymbolicLink(
        Files.createDirectory(project.resolve("node_modules")).resolve("varve-client"), built);
  }

  /**
   * Adds the field example and {@code varve-local} to a directory that has this package.
   *
   * @return the example's directory
   */
  public static Path copyFieldExample(Path into) throws IOException, InterruptedException {
    String example = "docs/examples/field";
    copyAll(List.of(example + "/src", example + "/dev", "package.json", "client/local/src"), into);
    NodePackages.install(Checkout.file(example), into.resolve(example));
    return into.resolve(example);
  }

  /**
   * Adds the tutorial's bank to a directory that has this package.
   *
   * @return the example's directory
   */
  public static Path copyBankExample(Path into) throws IOException, InterruptedException {
    String example = "docs/examples/bank-express";
    copyAll(List.of(example + "/src"), into);
    NodePackages.install(Checkout.file(example), into.resolve(example));
    return into.resolve(example);
  }

  private static void copyAll(List<String> sources, Path into) throws IOException {
    for (String source : sources) {
      try (Stream<Path> files = Files.walk(Checkout.file(source))) {
        for (Path file : files.filter(Files::isRegularFile).toList()) {
          Path copy = into.resolve(Checkout.ROOT.relativize(file));
          Files.createDirectories(copy.getParent());
          Files.copy(file, copy);
        }
      }
    }
  }
}
