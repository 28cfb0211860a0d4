package io.varve.testing.logging;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.slf4j.LoggerFactory;

@Isolated("replaces standard output")
class TestLogFileTest {
  /** Surefire does not run nested classes by itself. */
  static class Sample {
    @Test
    void passes() {
      System.out.println("printed line");
    }

    @Test
    void fails() {
      LoggerFactory.getLogger(Sample.class).warn("logged line");
      throw new AssertionError();
    }
  }

  @Test
  void outputGoesToFileAndFailurePrintsItsPath(@TempDir Path directory) {
    String console = runSample(directory.toString());

    assertThat(console).hasLineCount(1).contains("Sample.fails() failed; its log is " + directory);
    assertThat(Path.of(console.strip().split(" its log is ", 2)[1]))
        .content()
        .contains("printed line")
        .containsSubsequence("Sample.fails()", "logged line", "== FAILED", "\tat ");
  }

  @Test
  void withoutADirectoryOutputStaysOnTheConsole() {
    assertThat(runSample("")).hasLineCount(2).contains("printed line", "logged line");
  }

  private static String runSample(String directory) {
    PrintStream out = System.out;
    PrintStream err = System.err;
    ByteArrayOutputStream console = new ByteArrayOutputStream();
    System.setOut(new PrintStream(console, true, UTF_8));
    System.setErr(System.out);
    try {
      LauncherFactory.create(
              LauncherConfig.builder().enableTestExecutionListenerAutoRegistration(false).build())
          .execute(
              LauncherDiscoveryRequestBuilder.request()
                  .selectors(selectClass(Sample.class))
                  .build(),
              new TestLogFile(directory));
    } finally {
      System.out.close();
      System.setOut(out);
      System.setErr(err);
    }
    return console.toString(UTF_8);
  }
}
