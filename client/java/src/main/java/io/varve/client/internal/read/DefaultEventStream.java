package io.varve.client.internal.read;

import io.varve.client.Event;
import io.varve.client.EventStream;
import io.varve.client.UnavailableException;
import io.varve.client.VarveException;
import io.varve.client.internal.transport.BlockingWait;
import io.varve.client.internal.transport.NodeWatch;
import io.varve.proto.v1.RemovalCounts;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.function.Consumer;

/** A blocking iterator over a read. */
final class DefaultEventStream extends SingleUseIterable<Event>
    implements EventStream, ReportsRemovals {

  private final ReadCall call;
  private final BlockingItems items;
  private final long deadlineNanos;
  private final Consumer<AutoCloseable> whenClosed;

  private volatile boolean closed;

  /**
   * Wraps a read call.
   *
   * @param deadlineNanos how long to wait for progress
   * @param whenClosed called when the read ends
   */
  DefaultEventStream(
      ReadCall call, BlockingItems items, long deadlineNanos, Consumer<AutoCloseable> whenClosed) {
    super("read");
    this.call = call;
    this.items = items;
    this.deadlineNanos = deadlineNanos;
    this.whenClosed = whenClosed;
  }

  @Override
  boolean more() {
    try {
      return awaitMore();
    } catch (VarveException failed) {
      closeQuietly();
      throw failed;
    }
  }

  private boolean awaitMore() {
    requireOpen();
    if (items.hasCurrent()) {
      return true;
    }
    long progress = call.progress();
    // Wait in thirds of the deadline, leaving time to fail over from an unresponsive node.
    for (int third = 0; third < 3; third++) {
      if (items.await(deadlineNanos / 3)) {
        return true;
      }
      if (items.isOver()) {
        requireOpen();
        if (items.await(0)) {
          return true;
        }
        closeQuietly();
        return false;
      }
      if (call.progress() != progress) {
        progress = call.progress();
        third = -1; // no match yet, but the node is scanning
      } else if (deadlineNanos / 3 < NodeWatch.MIN_FAILOVER_NANOS) {
        call.checkNode();
      } else if (third < 2) {
        call.restart("no progress");
      }
    }
    String silent = call.node().map(node -> ": " + node + " does not respond").orElse("");
    close();
    VarveException cause = call.lastFailure();
    throw new UnavailableException(
        "the read made no progress within "
            + deadlineNanos / 1_000_000
            + " ms"
            + (cause == null ? silent : ": " + cause.getMessage()),
        cause);
  }

  @Override
  Event take() {
    if (!more()) {
      throw new NoSuchElementException();
    }
    return (Event) items.next();
  }

  @Override
  public long head() {
    items.requireMayWait();
    return BlockingWait.await(call.head(), deadlineNanos);
  }

  @Override
  public Optional<RemovalCounts> removals() {
    return call.removals();
  }

  private void requireOpen() {
    if (closed) {
      throw new IllegalStateException("the read was closed");
    }
  }

  private void closeQuietly() {
    call.cancel();
    whenClosed.accept(this);
  }

  @Override
  public void close() {
    if (!closed) {
      closed = true;
      closeQuietly();
      items.ended();
    }
  }
}
