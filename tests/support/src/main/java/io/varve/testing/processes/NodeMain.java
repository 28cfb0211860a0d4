package io.varve.testing.processes;

import java.io.IOException;

/**
 * Runs a {@code varve} command that cannot outlive the test. However the test's process ends, this
 * process's standard input closes, and it halts.
 */
final class NodeMain {
  private static final int TEST_IS_GONE = 3;

  private NodeMain() {}

  public static void main(String[] args) throws Exception {
    Thread watch =
        new Thread(
            () -> {
              try {
                while (System.in.read() >= 0) {
                  // Nothing is written; wait for EOF.
                }
              } catch (IOException e) {
                // Treat a broken pipe as EOF.
              }
              Runtime.getRuntime().halt(TEST_IS_GONE);
            },
            "test-watch");
    watch.setDaemon(true);
    watch.start();
    NodeBug.installWhatIsAskedFor();
    varve(args);
  }

  /** Runs a command and exits. Uses reflection because the CLI's tests depend on this module. */
  static void varve(String... args) throws ReflectiveOperationException {
    Class.forName("io.varve.cli.Varve")
        .getMethod("main", String[].class)
        .invoke(null, (Object) args);
  }
}
