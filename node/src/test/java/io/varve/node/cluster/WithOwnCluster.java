package io.varve.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.nodes.TestCluster;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

/** Tests that each start a cluster. It is closed after the test, which fails if a node halted. */
public abstract class WithOwnCluster {
  /** For the nodes' data. */
  public @TempDir Path directory;

  /** Set by the test. */
  public TestCluster cluster;

  @AfterEach
  final void closeCluster() {
    if (cluster != null) {
      cluster.close();
      assertThat(cluster.halts()).as("nodes that halted").isEmpty();
    }
  }
}
