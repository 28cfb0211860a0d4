package io.varve.testing.processes;

import io.varve.statemachine.snapshot.FileTrees;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * A JUnit extension that creates clusters and closes them after each test. On failure it prints
 * each node's status and log tail, and keeps the directories under {@code target/faults}. Otherwise
 * it deletes them, unless {@code varve.faults.keep} is set.
 */
public final class Clusters
    implements BeforeAllCallback, BeforeEachCallback, AfterEachCallback, AfterAllCallback {
  private static final int TAIL_LINES = 60;

  private final List<ProcessCluster> clusters = new ArrayList<>();
  private Path root = Path.of("target", "faults").toAbsolutePath();
  private boolean perClass;
  private boolean failed;

  /** Returns an extension, for a static field, whose clusters last until the class's last test. */
  public static Clusters perClass() {
    Clusters extension = new Clusters();
    extension.perClass = true;
    return extension;
  }

  @Override
  public void beforeAll(ExtensionContext context) {
    if (perClass) {
      begin(context, "shared");
    }
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    if (!perClass) {
      begin(context, context.getRequiredTestMethod().getName());
    }
  }

  private void begin(ExtensionContext context, String name) {
    failed = false;
    root =
        Path.of("target", "faults")
            .toAbsolutePath()
            .resolve(context.getRequiredTestClass().getSimpleName())
            .resolve(name + "-" + Integer.toHexString(context.getUniqueId().hashCode()));
    FileTrees.delete(root);
  }

  /** A new cluster, not started. */
  public ProcessCluster create(ProcessCluster.Options options) {
    ProcessCluster cluster =
        new ProcessCluster(root.resolve("cluster-" + (clusters.size() + 1)), options);
    clusters.add(cluster);
    return cluster;
  }

  @Override
  public void afterEach(ExtensionContext context) {
    reportFailure(context);
    if (!perClass) {
      close();
    }
  }

  @Override
  public void afterAll(ExtensionContext context) {
    if (perClass) {
      reportFailure(context);
      close();
    }
  }

  private void reportFailure(ExtensionContext context) {
    if (context.getExecutionException().isPresent()) {
      failed = true;
      for (ProcessCluster cluster : clusters) {
        System.err.println("=== " + context.getDisplayName() + " failed: " + cluster.summary());
        System.err.println(cluster.logTails(TAIL_LINES));
      }
    }
  }

  private void close() {
    for (ProcessCluster cluster : clusters) {
      cluster.close();
      for (NodeProcess node : cluster.nodes()) {
        if (node.alive()) {
          throw new AssertionError(node + " outlived the test");
        }
      }
    }
    clusters.clear();
    if (!failed && !Boolean.getBoolean("varve.faults.keep")) {
      FileTrees.delete(root);
    }
  }
}
