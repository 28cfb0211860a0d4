package io.varve.testing;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The package in {@code client/python}, and the interpreters that tests run it with. */
public enum PythonPackage {
  /** With the oldest supported libraries. */
  DEBIAN,
  NEWEST;

  public static final Path HOME = Checkout.file("client/python");

  public String interpreter() {
    String path = this == DEBIAN ? "/usr/bin/python3" : System.getProperty("varve.python.newest");
    if (path == null || path.isEmpty()) {
      throw new AssertionError("this test needs -Dvarve.python.newest; see docs/testing.md");
    }
    return path;
  }

  /** A command that runs in the package's directory, imports it from there, and writes nothing. */
  public List<String> command(String... arguments) {
    List<String> command =
        new ArrayList<>(
            List.of(
                "env",
                "--chdir=" + HOME,
                "PYTHONPATH=src",
                "PYTHONDONTWRITEBYTECODE=1",
                interpreter()));
    command.addAll(List.of(arguments));
    return command;
  }
}
