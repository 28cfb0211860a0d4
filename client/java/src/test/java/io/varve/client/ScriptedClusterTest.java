package io.varve.client;

import io.varve.testing.Eventually;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;

/** Base class for tests against scripted nodes. */
abstract class ScriptedClusterTest {

  static final Duration TIMEOUT = Eventually.TIMEOUT;

  final FakeLog log = new FakeLog("one");
  private final List<AutoCloseable> toClose = new ArrayList<>();

  /** Starts a node that sends no leader hint. */
  FakeNode node(String name) {
    return closeLater(new FakeNode(name, log));
  }

  /** Starts a node that reports itself as leader. */
  FakeNode leader(String name) {
    FakeNode node = node(name);
    node.leader = node::address;
    return node;
  }

  VarveClient client(FakeNode... nodes) {
    return client(builder(nodes));
  }

  VarveClient client(VarveClient.Builder builder) {
    return closeLater(builder.build());
  }

  /**
   * Sets a deadline long enough for a busy machine, which expires before {@link #TIMEOUT} can mask
   * the cause.
   */
  static VarveClient.Builder builder(FakeNode... nodes) {
    VarveClient.Builder builder = VarveClient.builder().deadline(Duration.ofMinutes(1));
    for (FakeNode node : nodes) {
      builder.target(node.address());
    }
    return builder;
  }

  <T extends AutoCloseable> T closeLater(T closeable) {
    toClose.add(0, closeable);
    return closeable;
  }

  @AfterEach
  void closeAll() throws Exception {
    for (AutoCloseable closeable : toClose) {
      closeable.close();
    }
  }

  static NewEvent event(String source, String data) {
    return NewEvent.builder(source, "Happened").data(data).build();
  }

  static AppendResult.Appended appended(CompletableFuture<AppendResult> future) {
    return get(future).orThrow();
  }

  static <T> T get(CompletableFuture<T> future) {
    try {
      return future.get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException | ExecutionException | TimeoutException failed) {
      throw new AssertionError(failed);
    }
  }

  static Throwable failure(CompletableFuture<?> future) {
    try {
      Object result = future.get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
      throw new AssertionError("did not fail, but gave " + result);
    } catch (ExecutionException failed) {
      return failed.getCause();
    } catch (InterruptedException | TimeoutException failed) {
      throw new AssertionError(failed);
    }
  }

  List<String> payloads() {
    return log.events().stream().map(e -> e.getData().toStringUtf8()).toList();
  }
}
