package io.varve.cli;

import io.varve.statemachine.snapshot.FileTrees;
import io.varve.testing.nodes.TestCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.jupiter.api.io.TempDir;

/**
 * Gives a test class a command line that targets an in-process cluster of three nodes. One class at
 * a time uses a cluster, and later classes reuse it, so tests must use their own sources and must
 * not disturb the nodes.
 */
public final class SharedCluster implements ParameterResolver {
  private static final ExtensionContext.Namespace NAMESPACE =
      ExtensionContext.Namespace.create(SharedCluster.class);

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    Class<?> type = parameter.getParameter().getType();
    return (type == Cli.class || type == TestCluster.class)
        && !parameter.isAnnotated(TempDir.class);
  }

  @Override
  public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    TestCluster cluster = loan(context).started.cluster;
    return parameter.getParameter().getType() == Cli.class
        ? new Cli().with("VARVE_TARGET", cluster.target())
        : cluster;
  }

  private static Loan loan(ExtensionContext context) {
    Pool pool =
        context
            .getRoot()
            .getStore(NAMESPACE)
            .computeIfAbsent(Pool.class, key -> new Pool(), Pool.class);
    ExtensionContext ofClass = context;
    while (ofClass.getTestMethod().isPresent()) {
      ofClass = ofClass.getParent().orElseThrow();
    }
    return ofClass
        .getStore(NAMESPACE)
        .computeIfAbsent(Loan.class, key -> new Loan(pool), Loan.class);
  }

  /** The idle clusters. Closed by JUnit after the last test. */
  private static final class Pool implements AutoCloseable {
    private final Queue<Started> free = new ConcurrentLinkedQueue<>();

    @Override
    public void close() {
      free.forEach(Started::close);
    }
  }

  /** Closed by JUnit after the last test of a class. */
  private static final class Loan implements AutoCloseable {
    private final Pool pool;
    private final Started started;

    Loan(Pool pool) {
      this.pool = pool;
      this.started = Objects.requireNonNullElseGet(pool.free.poll(), Started::new);
    }

    @Override
    public void close() {
      pool.free.add(started);
    }
  }

  private static final class Started implements AutoCloseable {
    private final Path directory;
    private final TestCluster cluster;

    Started() {
      try {
        directory = Files.createTempDirectory("varve-test-");
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      cluster = TestCluster.whole(directory, 3).start().awaitReady();
    }

    @Override
    public void close() {
      cluster.close();
      FileTrees.delete(directory);
    }
  }
}
