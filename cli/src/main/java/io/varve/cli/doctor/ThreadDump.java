package io.varve.cli.doctor;

import io.varve.client.internal.api.NodeReport;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Takes a thread dump of another JVM on this machine. */
final class ThreadDump {
  private static final int MAX_BYTES = 8 << 20;
  private static final long TIMEOUT_SECONDS = 10;

  /** Tolerance between the JVM's reported start time and the OS's process start time. */
  private static final Duration START = Duration.ofMinutes(1);

  private ThreadDump() {}

  /** Returns a node's thread dump, or the reason why there is none. */
  static String of(NodeReport node) throws InterruptedException {
    if (!isHere(node)) {
      return "none: the node's process is not visible here; it may be in a container\n";
    }
    Path jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd");
    if (!Files.isExecutable(jcmd)) {
      return "none: a thread dump needs a JDK, and there is no " + jcmd + "\n";
    }
    try {
      // Not a pipe: Java 25 pauses the node until its dump has been read.
      Path file = Files.createTempFile("varve-threads-", ".txt");
      try (InputStream text = Files.newInputStream(file)) {
        Process process =
            new ProcessBuilder(jcmd.toString(), Long.toString(node.processId()), "Thread.print")
                .redirectErrorStream(true)
                .redirectOutput(file.toFile())
                .start();
        process.getOutputStream().close();
        if (!process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
          process.destroyForcibly(); // A JVM that hangs does not answer.
        }
        return new String(text.readNBytes(MAX_BYTES), StandardCharsets.UTF_8);
      } finally {
        Files.delete(file);
      }
    } catch (IOException e) {
      return "none: " + e.getMessage() + "\n";
    }
  }

  /** Compares start times: with a container or tunnel, the PID may be another local process's. */
  private static boolean isHere(NodeReport node) {
    if (node.processId() <= 0 || node.started().isEmpty()) {
      return false; // To jcmd, 0 means every JVM.
    }
    return ProcessHandle.of(node.processId())
        .flatMap(process -> process.info().startInstant())
        .map(began -> Duration.between(began, node.started().get()).abs())
        .filter(apart -> apart.compareTo(START) < 0)
        .isPresent();
  }
}
