package io.varve.testing.logging;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;
import org.slf4j.LoggerFactory;

/**
 * Redirects standard output and error to a file in the directory {@code varve.test.logs}, and names
 * the file on the console when a test fails. Does nothing if that property is empty.
 *
 * <p>There is one file per JVM. Surefire's files per class would not do: classes run concurrently,
 * and most lines come from the threads of servers that they share.
 */
public final class TestLogFile implements TestExecutionListener {
  private final String directory;
  private final Path file;
  private PrintStream console = System.out;
  private boolean redirected;

  /** Called by JUnit's service loader. */
  public TestLogFile() {
    this(System.getProperty("varve.test.logs", ""));
  }

  TestLogFile(String directory) {
    this.directory = directory;
    this.file = Path.of(directory, "jvm-" + ProcessHandle.current().pid() + ".log");
  }

  /** The redirection is never undone, because servers still log while the JVM shuts down. */
  @Override
  public void testPlanExecutionStarted(TestPlan plan) {
    // While one class initializes logging, concurrent ones would get substitute loggers.
    var _ = LoggerFactory.getILoggerFactory();
    if (directory.isEmpty() || redirected) {
      return;
    }
    try {
      Files.createDirectories(file.getParent());
      // Not a channel, which an interrupted thread would close for all.
      PrintStream log =
          new PrintStream(new FileOutputStream(file.toFile(), true), true, StandardCharsets.UTF_8);
      console = System.out;
      System.setOut(log);
      System.setErr(log);
      redirected = true;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void executionStarted(TestIdentifier test) {
    if (redirected) {
      System.out.println("== STARTED " + name(test));
    }
  }

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    if (redirected) {
      System.out.println("== " + result.getStatus() + " " + name(test));
      if (result.getStatus() == TestExecutionResult.Status.FAILED) {
        result.getThrowable().ifPresent(failure -> failure.printStackTrace(System.out));
        console.println(name(test) + " failed; its log is " + file);
      }
    }
  }

  private static String name(TestIdentifier test) {
    return test.getSource().orElse(null) instanceof MethodSource method
        ? method.getClassName() + "." + test.getLegacyReportingName()
        : test.getLegacyReportingName();
  }
}
