package io.varve.node.disk;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.statemachine.snapshot.FileTrees;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Ratis interrupts the threads on which it calls Varve. That must not look like a disk failure. */
class InterruptedWritesTest {
  @TempDir Path directory;

  @Test
  void probeReportsNoFailure() throws Exception {
    assertThat(underInterrupts(() -> DiskProbe.failure(directory))).isEmpty();
  }

  @Test
  void fileIsWrittenAndSynced() throws Exception {
    Path file = directory.resolve("file");

    underInterrupts(() -> {
      FileTrees.write(file, "text");
      FileTrees.sync(directory);
      return null;
    });

    assertThat(file).hasContent("text");
  }

  @Test
  void syncedMarkIsWrittenDespiteThreadInterrupts() throws Exception {
    Path file = directory.resolve("mark");
    try (SyncedMark mark = SyncedMark.open(file)) {
      underInterrupts(() -> {
        mark.follow(() -> 9);
        mark.lowerBelow(6);
        return null;
      });
    }

    assertThat(SyncedMark.peek(file)).isEqualTo(5);
  }

  /** Interrupts the action before it starts, and for as long as it runs. */
  private static <T> T underInterrupts(Callable<T> action) throws Exception {
    FutureTask<T> task =
        new FutureTask<>(() -> {
          Thread.currentThread().interrupt();
          return action.call();
        });
    Thread thread = new Thread(task);
    thread.start();
    while (!task.isDone()) {
      thread.interrupt();
    }
    return task.get();
  }
}
