package io.varve.client.internal.read;

import io.varve.client.Event;
import io.varve.client.EventStream;
import io.varve.client.ReadOptions;
import io.varve.client.UnavailableException;
import io.varve.client.VarveException;
import io.varve.client.internal.transport.BlockingWait;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.PriorityQueue;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;

/**
 * Reads a filter that has too many items for one request: splits it, reads each part up to the same
 * head, and merges the results by position.
 */
final class MergedEventStream extends SingleUseIterable<Event> implements EventStream {

  private final ReadOptions options;
  private final CompletableFuture<Long> head;
  private final BiFunction<ReadOptions, Long, EventStream> opener;
  private final Runnable requireMayWait;
  private final Consumer<AutoCloseable> whenClosed;

  // Guarded by this.
  private final List<EventStream> parts = new ArrayList<>();
  private boolean closed;

  // Consumer thread only.
  private final PriorityQueue<Next> next;
  private final List<Part> toAdvance = new ArrayList<>();
  private boolean opened;
  private boolean over;
  private long left;

  private record Part(Iterator<Event> events, int index) {}

  /** The next event of one part. */
  private record Next(Event event, Part from) {}

  /**
   * Creates a read that starts when first consumed.
   *
   * @param head the head that all parts read up to
   * @param opener starts reading one part up to a head
   * @param requireMayWait throws on threads that must not block
   * @param whenClosed called when the read ends
   */
  MergedEventStream(
      ReadOptions options,
      CompletableFuture<Long> head,
      BiFunction<ReadOptions, Long, EventStream> opener,
      Runnable requireMayWait,
      Consumer<AutoCloseable> whenClosed) {
    super("read");
    this.options = options;
    this.head = head;
    this.opener = opener;
    this.requireMayWait = requireMayWait;
    this.whenClosed = whenClosed;
    Comparator<Next> byPosition = Comparator.comparingLong(each -> each.event().position());
    this.next = new PriorityQueue<>(options.backward() ? byPosition.reversed() : byPosition);
    this.left = options.limit() == 0 ? Long.MAX_VALUE : options.limit();
  }

  @Override
  boolean more() {
    requireOpen();
    if (over) {
      return false;
    }
    try {
      if (!opened) {
        open(head());
        opened = true;
      }
      for (Part part : toAdvance) {
        advance(part);
      }
      toAdvance.clear();
    } catch (VarveException failed) {
      end();
      throw failed;
    }
    if (left == 0 || next.isEmpty()) {
      over = true;
      end();
      return false;
    }
    return true;
  }

  private synchronized void open(long position) {
    requireOpen();
    for (ReadOptions part : MergedPage.parts(options)) {
      EventStream events = opener.apply(part, position);
      toAdvance.add(new Part(events.iterator(), parts.size()));
      parts.add(events);
    }
  }

  private void advance(Part part) {
    try {
      if (part.events().hasNext()) {
        next.add(new Next(part.events().next(), part));
      }
    } catch (VarveException refused) {
      throw WideFilters.refused(refused, part.index());
    }
  }

  @Override
  Event take() {
    if (!more()) {
      throw new NoSuchElementException();
    }
    Event event = next.element().event();
    // Several parts may match this event. Advance them all when the next event is requested.
    while (!next.isEmpty() && next.element().event().position() == event.position()) {
      toAdvance.add(next.remove().from());
    }
    left--;
    return event;
  }

  @Override
  public long head() {
    requireMayWait.run();
    try {
      return BlockingWait.await(head);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new UnavailableException("interrupted while waiting for the head", interrupted);
    }
  }

  private synchronized void requireOpen() {
    if (closed) {
      throw new IllegalStateException("the read was closed");
    }
  }

  private synchronized void end() {
    parts.forEach(EventStream::close);
    whenClosed.accept(this);
  }

  @Override
  public synchronized void close() {
    if (!closed) {
      closed = true;
      end();
    }
  }
}
