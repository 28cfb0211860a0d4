package io.varve.testing.processes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.testing.Eventually;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests process faults on a shell that only sleeps. */
@Tag("faults")
class NodeProcessTest {
  private static final Duration LIMIT = Duration.ofMinutes(1);

  @TempDir Path home;
  private NodeProcess process;

  @BeforeEach
  void start() {
    process = process("trap 'exit 0' TERM; echo ready; while :; do sleep 0.02; done");
    process.start();
    Eventually.holds("the process to say so", LIMIT, () -> process.logContains("ready"));
  }

  @AfterEach
  void destroy() {
    process.destroy();
  }

  private NodeProcess process(String script) {
    return new NodeProcess("n1", home, List.of("/bin/sh", "-c", script), 1, 2, 3, Map.of());
  }

  @Test
  void killEndsProcess() {
    process.kill();
    assertThat(process.alive()).isFalse();
    assertThat(process.state()).isEmpty();
  }

  @Test
  void killFailsIfProcessAlreadyExited() {
    process.destroy();
    assertThatThrownBy(process::kill).isInstanceOf(AssertionError.class);
  }

  @Test
  void pauseAndResumeChangeProcessState() {
    process.pause();
    assertThat(process.state()).contains('T');
    process.resume();
    assertThat(process.state()).isPresent().get().isNotEqualTo('T');
  }

  @Test
  void pausedProcessCanBeKilled() {
    process.pause();
    process.kill();
    assertThat(process.alive()).isFalse();
  }

  @Test
  void terminateReturnsExitCode() {
    NodeProcess.Termination termination = process.terminate();
    assertThat(termination.exitCode()).isZero();
    assertThat(termination.took()).isLessThan(LIMIT);
  }

  @Test
  void wipeRequiresStoppedProcessAndDeletesDataDirectory() throws IOException {
    Files.createDirectories(process.dataDirectory().resolve("a/b"));
    Files.writeString(process.dataDirectory().resolve("a/b/c"), "d");
    assertThatThrownBy(process::wipe).isInstanceOf(IllegalStateException.class);
    process.kill();
    process.wipe();
    assertThat(process.dataDirectory()).doesNotExist();
  }

  @Test
  void restartAppendsToLogFile() {
    process.kill();
    process.start();
    assertThat(process.starts()).isEqualTo(2);
    assertThat(process.logTail(10)).contains("start 1 of n1").contains("start 2 of n1");
  }

  @Test
  void logContainsSinceStartIgnoresEarlierRuns() {
    process.kill();
    NodeProcess silent = process("while :; do sleep 0.02; done");
    silent.start();
    try {
      assertThat(silent.logContains("ready")).isTrue();
      assertThat(silent.logContainsSinceStart("ready")).isFalse();
    } finally {
      silent.destroy();
    }
    process.start();
    Eventually.holds("the process to say so", LIMIT, () -> process.logContainsSinceStart("ready"));
  }
}
