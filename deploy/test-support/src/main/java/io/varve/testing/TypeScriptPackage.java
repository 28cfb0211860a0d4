package io.varve.testing;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** The npm package of {@code client/typescript}, in a copy, so that tests can run side by side. */
public final class TypeScriptPackage {
  private static final String HOME = "client/typescript";
  private static final List<String> SOURCES =
      List.of(
          HOME + "/src",
          HOME + "/test",
          "proto/buf.yaml",
          "proto/src/main/protobuf",
          "eslint.config.mjs");

  private TypeScriptPackage() {}

  /**
   * Copies the package and what it is made from into an empty directory, and installs its tools.
   *
   * @return the package's directory
   */
  public static Path copy(Path into) throws IOException, InterruptedException {
    NodePackages.requireNode();
    for (String source : SOURCES) {
      try (Stream<Path> files = Files.walk(Checkout.file(source))) {
        for (Path file : files.filter(Files::isRegularFile).toList()) {
          Path copy = into.resolve(Checkout.ROOT.relativize(file));
          Files.createDirectories(copy.getParent());
          Files.copy(file, copy);
        }
      }
    }
    NodePackages.install(Checkout.file(HOME), into.resolve(HOME));
    return into.resolve(HOME);
  }

  /**
   * The same, and compiles it.
   *
   * @return the package's directory, in which {@code test/NAME.ts} has become {@code
   *     target/test/NAME.js}
   */
  public static Path build(Path into) throws IOException, InterruptedException {
    Path copy = copy(into);
    Programs.run(List.of("npm", "--prefix", copy.toString(), "run", "build"));
    return copy;
  }
}
