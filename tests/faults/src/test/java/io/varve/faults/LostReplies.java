package io.varve.faults;

import io.varve.faults.History.Operation;
import io.varve.proto.v1.Append;
import io.varve.testing.Eventually;
import io.varve.testing.processes.Attempt;
import io.varve.testing.processes.CuttingProxy;
import io.varve.testing.processes.NodeConnection;
import io.varve.testing.processes.NodeConnection.Sent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * Produces appends that are committed but never acknowledged. A {@link CuttingProxy} drops the
 * replies, and resets the connection once another connection has observed the commits.
 */
final class LostReplies {
  private static final Duration ATTEMPT_TIMEOUT = TestScale.TIMEOUT;

  private final CuttingProxy proxy;
  private final History history;
  private final LongSupplier head;

  /**
   * Creates the fixture.
   *
   * @param proxy the proxy in front of the target node
   * @param head reads the head, bypassing the proxy
   */
  LostReplies(CuttingProxy proxy, History history, LongSupplier head) {
    this.proxy = proxy;
    this.history = history;
    this.head = head;
  }

  /**
   * Sends appends and drops their replies. It works in batches, because flow control stalls a
   * connection that gets no replies.
   *
   * @return the appends, each sent once and unacknowledged
   */
  List<Operation> lose(String prefix, int count, int batchSize, int sources) {
    List<Operation> lost = new ArrayList<>();
    while (lost.size() < count) {
      int batch = Math.min(batchSize, count - lost.size());
      // Alternate between unary calls and one pipelined stream.
      boolean pipelined = lost.size() / batchSize % 2 == 1;
      lost.addAll(loseOnce(prefix + "-" + lost.size(), batch, sources, pipelined));
    }
    return lost;
  }

  private List<Operation> loseOnce(String prefix, int count, int sources, boolean pipelined) {
    long swallowedBefore = proxy.swallowedBytes();
    long cutBefore = proxy.cutConnections();
    List<Operation> operations = new ArrayList<>();
    try (NodeConnection connection = new NodeConnection(proxy.port())) {
      connection.head(ATTEMPT_TIMEOUT); // Connect before dropping replies.
      long before = head.getAsLong();
      proxy.swallowReplies();
      for (int i = 0; i < count; i++) {
        Append append = Caller.append(prefix + "-" + i, "lost-" + (i % sources), before, 10);
        operations.add(history.begin(append));
      }
      long sentNanos = System.nanoTime();
      List<Append> appends = operations.stream().map(Operation::append).toList();
      List<Sent> sent =
          pipelined
              ? connection.stream(appends, ATTEMPT_TIMEOUT)
              : appends.stream().map(append -> connection.send(append, ATTEMPT_TIMEOUT)).toList();
      Eventually.holds(
          count + " appends to land whose replies are swallowed",
          ATTEMPT_TIMEOUT,
          () -> head.getAsLong() == before + count,
          () -> "head " + head.getAsLong() + " after " + before);
      Eventually.holds(
          "replies to be swallowed",
          ATTEMPT_TIMEOUT,
          () -> proxy.swallowedBytes() > swallowedBefore);
      proxy.cut();
      for (int i = 0; i < count; i++) {
        Attempt attempt = operations.get(i).answered(sentNanos, sent.get(i).outcome());
        if (!(attempt instanceof Attempt.Unknown)) {
          throw new AssertionError("the reply was to be lost, and came: " + attempt);
        }
      }
    } finally {
      proxy.forward();
    }
    if (proxy.cutConnections() == cutBefore) {
      throw new AssertionError("no connection was cut");
    }
    return operations;
  }
}
