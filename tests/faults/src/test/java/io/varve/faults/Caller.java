package io.varve.faults;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.varve.client.RetryPolicy;
import io.varve.client.internal.retry.Backoff;
import io.varve.faults.History.Operation;
import io.varve.proto.features.PositionIds;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.AppendId;
import io.varve.proto.v1.Condition;
import io.varve.proto.v1.ExpectedVersion;
import io.varve.proto.v1.GetSourceResponse;
import io.varve.proto.v1.NewEvent;
import io.varve.testing.Eventually;
import io.varve.testing.processes.Attempt;
import io.varve.testing.processes.NodeConnection;
import io.varve.testing.processes.ProcessCluster;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/**
 * A client that fails over between nodes. It retries an append with the same append id and known
 * position until the outcome is known, and records every attempt in the history. Thread-safe.
 */
final class Caller implements AutoCloseable {
  /** Longer than an election, so that a node waiting for a leader can still respond. */
  private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(4);

  /** Without backoff, retries would starve starting nodes of CPU. */
  static final RetryPolicy RETRY_BACKOFF =
      new RetryPolicy(Duration.ofMillis(20), Duration.ofMillis(500), 2.0, Integer.MAX_VALUE);

  private final List<NodeConnection> nodes;
  private final History history;
  private final AtomicInteger next = new AtomicInteger();

  /** A caller that uses all nodes of a cluster. */
  static Caller of(ProcessCluster cluster, History history) {
    return new Caller(cluster.nodes().stream().map(cluster::connect).toList(), history);
  }

  /**
   * Creates a caller.
   *
   * @param nodes one connection to each node; the caller closes them
   */
  Caller(List<NodeConnection> nodes, History history) {
    this.nodes = new CopyOnWriteArrayList<>(nodes);
    this.history = history;
  }

  /** Adds a node to fail over to. */
  void add(NodeConnection node) {
    nodes.add(node);
  }

  History history() {
    return history;
  }

  NodeConnection node(int index) {
    return nodes.get(index);
  }

  int nodeCount() {
    return nodes.size();
  }

  /** An append of one event that carries its name as event id and in its payload. */
  static Append append(String name, String source, long knownPosition, int payloadBytes) {
    return Append.newBuilder()
        .addEvents(event(name, source, payloadBytes))
        .setAppendId(appendId(knownPosition))
        .build();
  }

  /** Builds an append of one event with an expected version. */
  static Append increment(String name, String source, long version, long knownPosition) {
    return Append.newBuilder()
        .addEvents(event(name, source, 0))
        .addConditions(
            Condition.newBuilder()
                .setExpectedVersion(
                    ExpectedVersion.newBuilder().setSource(source).setExactly(version)))
        .setAppendId(appendId(knownPosition))
        .build();
  }

  static NewEvent event(String name, String source, int payloadBytes) {
    String data = "{\"name\":\"" + name + "\",\"fill\":\"" + "x".repeat(payloadBytes) + "\"}";
    return NewEvent.newBuilder()
        .setId(name)
        .setSource(source)
        .setType("Counted")
        .setSourceType("Counter")
        .addTags("fault:test")
        .setData(ByteString.copyFromUtf8(data))
        .build();
  }

  static AppendId appendId(long knownPosition) {
    return AppendId.newBuilder()
        .setId(NodeConnection.bytes(PositionIds.of(knownPosition, UUID.randomUUID())))
        .setKnownPosition(knownPosition)
        .build();
  }

  /**
   * Retries an append until its outcome is known.
   *
   * @return a success, a conflict or a non-retryable error
   * @throws AssertionError if the outcome is still unknown after {@code limit}
   */
  Attempt settle(Append append, Duration limit) {
    return settle(history.begin(append), limit);
  }

  /** Like {@link #settle(Append, Duration)}, for an append that may already have been sent. */
  Attempt settle(Operation operation, Duration limit) {
    long deadline = System.nanoTime() + limit.toNanos();
    Attempt last = new Attempt.Unknown("never sent");
    Backoff backoff = new Backoff(RETRY_BACKOFF);
    while (System.nanoTime() < deadline) {
      NodeConnection node = nodes.get(Math.floorMod(next.get(), nodes.size()));
      last = send(operation, node, ATTEMPT_TIMEOUT);
      if (isFinal(last)) {
        return last;
      }
      next.incrementAndGet(); // All threads fail over to the next node.
      LockSupport.parkNanos(backoff.nextSpaced().toNanos());
    }
    throw new AssertionError(
        "after " + limit + " nobody knows what became of " + operation + ": " + last);
  }

  /** Sends an append once to one node, and records the outcome. */
  Attempt send(Operation operation, NodeConnection node, Duration limit) {
    long sent = System.nanoTime();
    return operation.answered(sent, node.append(operation.append(), limit));
  }

  private static boolean isFinal(Attempt attempt) {
    if (attempt instanceof Attempt.NotAppended refused) {
      return switch (refused.code()) {
        case ERROR_CODE_UNAVAILABLE,
            ERROR_CODE_OVERLOADED,
            ERROR_CODE_STORAGE_FULL,
            ERROR_CODE_DEADLINE_EXCEEDED ->
            false;
        default -> true;
      };
    }
    return !(attempt instanceof Attempt.Unknown);
  }

  /** Reads a source's version linearizably, with failover, and records it in the history. */
  GetSourceResponse readSource(String source, Duration limit) {
    return Eventually.value(
        "some node to tell the version of " + source,
        limit,
        () -> {
          NodeConnection node = nodes.get(Math.floorMod(next.get(), nodes.size()));
          long sent = System.nanoTime();
          try {
            GetSourceResponse response = node.source(source, ATTEMPT_TIMEOUT);
            history.read(source, response.getVersion(), sent);
            return Optional.of(response);
          } catch (StatusRuntimeException e) {
            node.reconnectSoon();
            next.incrementAndGet();
            return Optional.empty();
          }
        });
  }

  @Override
  public void close() {
    nodes.forEach(NodeConnection::close);
  }
}
