package io.varve.testing.logging;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

class LogCaptureTest {
  private static final Logger LOG = LoggerFactory.getLogger(LogCaptureTest.class);

  @Test
  void threadScopeExcludesOtherThreads() {
    try (LogCapture log = LogCapture.ofCurrentThread()) {
      warnOnAnotherThread("other");
      LOG.error("own {}", 1, new IllegalStateException("cause"));

      assertThat(log.lines()).containsExactly("ERROR own 1: cause");
    }
  }

  @Test
  void nameScopeExcludesLinesWithoutTheName() {
    try (LogCapture log = LogCapture.containing("group a")) {
      warnOnAnotherThread("group a failed");
      LOG.warn("group b failed");

      assertThat(log.lines(LogCaptureTest.class)).containsExactly("WARN group a failed");
      assertThat(log.lines(String.class)).isEmpty();
    }
  }

  @Test
  void capturingAllThreadsRequiresAnIsolatedClass() {
    assertThatThrownBy(() -> LogCapture.ofAllThreads().close())
        .hasMessageStartingWith("LogCaptureTest must be @Isolated");
  }

  private static void warnOnAnotherThread(String message) {
    CompletableFuture.runAsync(() -> LOG.warn(message), task -> new Thread(task).start()).join();
  }
}
