package io.varve.client;

import io.varve.node.NodeConfig;
import io.varve.statemachine.snapshot.FileTrees;
import io.varve.testing.nodes.TestCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * A single-node cluster with Ratis and RocksDB in a temporary directory. It starts once per test
 * class, as a static {@link RegisterExtension} field. The tests share its log, so they need {@link
 * #unique} names.
 */
public final class RealNode implements BeforeAllCallback, AfterAllCallback {

  private static final AtomicInteger NAMES = new AtomicInteger();

  private final Consumer<NodeConfig.Builder> change;
  private final Deque<AutoCloseable> toClose = new ArrayDeque<>();
  private String address = "";

  /** Creates a node with default settings. */
  public RealNode() {
    this(config -> {});
  }

  /** Creates a node with customized settings. */
  public RealNode(Consumer<NodeConfig.Builder> change) {
    this.change = change;
  }

  @Override
  public void beforeAll(ExtensionContext context) throws Exception {
    Path directory = Files.createTempDirectory("varve-real-node");
    toClose.push(() -> FileTrees.delete(directory));
    TestCluster cluster = closeLater(TestCluster.whole(directory, 1, change));
    address = cluster.start().awaitReady().target();
  }

  /** Returns the node's client address. */
  public String address() {
    return address;
  }

  /** A client with a deadline of 60 s, closed after the last test. */
  public VarveClient client() {
    return closeLater(
        VarveClient.builder().target(address).deadline(Duration.ofMinutes(1)).build());
  }

  /** A name that no other test has. */
  public static String unique(String prefix) {
    return prefix + "-" + NAMES.incrementAndGet();
  }

  /** Closes a resource after the last test. */
  public synchronized <T extends AutoCloseable> T closeLater(T closeable) {
    toClose.push(closeable);
    return closeable;
  }

  @Override
  public synchronized void afterAll(ExtensionContext context) throws Exception {
    while (!toClose.isEmpty()) {
      toClose.pop().close();
    }
  }
}
