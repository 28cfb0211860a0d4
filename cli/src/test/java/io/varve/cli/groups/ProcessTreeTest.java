package io.varve.cli.groups;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.Eventually;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ProcessTreeTest {
  @Test
  void interruptedThreadEndsAllDescendantsBeforeReturning() throws IOException {
    Process process =
        new ProcessBuilder("sh", "-c", "trap '' TERM; sh -c 'sleep 600; true'; sleep 600").start();
    List<ProcessHandle> tree =
        new ArrayList<>(
            Eventually.value(() -> process.descendants().toList(), all -> all.size() == 2));
    tree.add(process.toHandle());

    Thread.currentThread().interrupt();
    ProcessTree.kill(process);

    assertThat(Thread.interrupted()).isTrue();
    assertThat(tree).allSatisfy(one -> assertThat(one.info().command()).isEmpty());
  }
}
