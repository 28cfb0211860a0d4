package io.varve.client.internal.read;

import io.varve.client.Event;
import io.varve.client.EventStream;
import io.varve.client.UnavailableException;
import io.varve.client.VarveException;
import io.varve.client.internal.transport.BlockingWait;
import io.varve.client.internal.transport.NodeWatch;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.function.Consumer;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/** A blocking iterator over a read. */
final class DefaultEventStream implements EventStream {

  private final ReadCall call;
  private final BlockingItems items;
  private final long deadlineNanos;
  private final Consumer<AutoCloseable> whenClosed;

  private boolean taken;
  private volatile boolean closed;

  /**
   * Wraps a read call.
   *
   * @param deadlineNanos how long to wait for progress
   * @param whenClosed called when the read ends
   */
  DefaultEventStream(
      ReadCall call, BlockingItems items, long deadlineNanos, Consumer<AutoCloseable> whenClosed) {
    this.call = call;
    this.items = items;
    this.deadlineNanos = deadlineNanos;
    this.whenClosed = whenClosed;
  }

  @Override
  public Iterator<Event> iterator() {
    if (taken) {
      throw new IllegalStateException("a read can be consumed only once");
    }
    taken = true;
    return new Iterator<>() {
      @Override
      public boolean hasNext() {
        return more();
      }

      @Override
      public Event next() {
        return take();
      }
    };
  }

  @Override
  public Stream<Event> stream() {
    return StreamSupport.stream(
            Spliterators.spliteratorUnknownSize(
                iterator(), Spliterator.ORDERED | Spliterator.NONNULL | Spliterator.DISTINCT),
            false)
        .onClose(this::close);
  }

  private boolean more() {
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

  private Event take() {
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
