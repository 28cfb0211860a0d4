package io.varve.client.internal.read;

import io.varve.client.SubscriptionItem;
import io.varve.client.UnavailableException;
import io.varve.client.VarveException;
import io.varve.client.internal.transport.Transport;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Queues a stream's items for one blocking consumer. Holds at most {@link ResumableStream#BUFFERED}
 * responses.
 */
final class BlockingItems implements Sink {

  private final Transport transport;
  private final LinkedBlockingQueue<ResponseItems> chunks = new LinkedBlockingQueue<>();

  private volatile boolean over;
  private volatile @Nullable Throwable error;

  // Consumer thread only.
  private @Nullable ResumableStream<?, ?> stream;
  private @Nullable ResponseItems current;

  BlockingItems(Transport transport) {
    this.transport = transport;
  }

  void of(ResumableStream<?, ?> stream) {
    this.stream = stream;
  }

  // ---- the stream ----

  @Override
  public boolean take(ResponseItems chunk) {
    chunks.add(chunk);
    return true;
  }

  @Override
  public void ended() {
    over = true;
    chunks.add(ResponseItems.empty());
  }

  @Override
  public void failed(Throwable failure) {
    error = failure;
    ended();
  }

  // ---- the consumer ----

  /** Whether the response being consumed has items left. */
  boolean hasCurrent() {
    return current != null && current.hasNext();
  }

  /** Waits up to the timeout and returns whether an item is available. */
  boolean await(long timeoutNanos) {
    if (hasCurrent()) {
      return true;
    }
    requireMayWait();
    long deadline = System.nanoTime() + timeoutNanos;
    while (true) {
      if (current != null && stream != null) {
        current = null;
        stream.consumed();
      }
      ResponseItems next = chunks.poll();
      if (next == null) {
        if (over && chunks.isEmpty()) {
          throwIfFailed();
          return false;
        }
        long remaining = deadline - System.nanoTime();
        if (remaining <= 0) {
          return false;
        }
        try {
          next = chunks.poll(remaining, TimeUnit.NANOSECONDS);
        } catch (InterruptedException interrupted) {
          Thread.currentThread().interrupt();
          throw new UnavailableException("interrupted while waiting for events", interrupted);
        }
      }
      if (next != null && next.hasNext()) {
        current = next;
        return true;
      }
    }
  }

  void requireMayWait() {
    transport.requireMayWait();
  }

  /** Whether the stream has ended; {@link #await} may still find buffered items. */
  boolean isOver() {
    return over;
  }

  /** Returns the next item; call only after {@link #await} returned true. */
  SubscriptionItem next() {
    ResponseItems from = current;
    if (from == null) {
      throw new IllegalStateException("no item was awaited");
    }
    return from.next();
  }

  private void throwIfFailed() {
    Throwable failure = error;
    if (failure instanceof VarveException varve) {
      // The exception was created on a network thread; add the consumer's stack trace.
      varve.addSuppressed(new ConsumerTrace());
      throw varve;
    }
    if (failure != null) {
      throw new IllegalStateException(failure);
    }
  }

  /** Carries the consumer's stack trace. */
  private static final class ConsumerTrace extends Exception {
    private static final long serialVersionUID = 1L;

    ConsumerTrace() {
      super("consumed here");
    }
  }
}
