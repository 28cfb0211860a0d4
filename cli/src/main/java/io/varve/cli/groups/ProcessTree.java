package io.varve.cli.groups;

import com.google.common.util.concurrent.Uninterruptibles;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Kills a process together with its descendants. */
final class ProcessTree {
  private static final Duration POLL = Duration.ofMillis(5);

  private ProcessTree() {}

  /** Returns when the killed processes have ended, even if the thread is interrupted. */
  static void kill(Process process) {
    // A second caller must not return while the first has killed only the parent.
    synchronized (process) {
      if (process.isAlive()) {
        killAndWait(process);
      }
    }
  }

  private static void killAndWait(Process process) {

    // Parents go first, or a shell would start its next command. Use handles, because
    // Process.destroyForcibly closes the input pipe, which blocks while a child leaves it full.
    List<ProcessHandle> killed = new ArrayList<>();
    for (ProcessHandle one :
        Stream.concat(Stream.of(process.toHandle()), process.descendants()).toList()) {
      if (one.destroyForcibly()) {
        killed.add(one);
      }
    }
    while (killed.stream().anyMatch(ProcessTree::runs)) {
      Uninterruptibles.sleepUninterruptibly(POLL);
    }
  }

  /** A zombie counts as alive but has no command. In a container, nobody may ever reap it. */
  private static boolean runs(ProcessHandle process) {
    return process.isAlive() && process.info().command().isPresent();
  }
}
