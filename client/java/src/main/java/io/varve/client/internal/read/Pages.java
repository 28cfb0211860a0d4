package io.varve.client.internal.read;

import io.varve.client.ClientClosedException;
import io.varve.client.Paged;
import io.varve.client.UnavailableException;
import io.varve.client.internal.transport.BlockingWait;
import io.varve.client.internal.transport.Transport;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/**
 * A blocking paged listing that prefetches one page, so at most two are in memory.
 *
 * @param <O> the page request type
 * @param <T> the entry type
 */
public final class Pages<O, T> implements Paged<T> {

  /**
   * One page.
   *
   * @param asOf the head at which the page was read
   * @param next the request for the next page; empty on the last
   */
  public record Page<O, T>(List<T> entries, long asOf, Optional<O> next) {}

  private final Function<O, CompletableFuture<Page<O, T>>> fetch;
  private final Transport transport;
  private final Consumer<AutoCloseable> whenClosed;
  private final CompletableFuture<Page<O, T>> first;

  private boolean taken;
  private volatile boolean closed;

  /** The next page, in flight or received. */
  private volatile CompletableFuture<Page<O, T>> coming;

  /**
   * Creates a listing and requests its first page.
   *
   * @param fetch requests a page, with its own deadline
   * @param whenClosed called when the listing ends
   */
  Pages(
      O options,
      Function<O, CompletableFuture<Page<O, T>>> fetch,
      Transport transport,
      Consumer<AutoCloseable> whenClosed) {
    this.fetch = fetch;
    this.transport = transport;
    this.whenClosed = whenClosed;
    this.first = fetch.apply(options);
    this.coming = first;
  }

  @Override
  public Iterator<T> iterator() {
    if (taken) {
      throw new IllegalStateException("a listing can be consumed only once");
    }
    taken = true;
    return new Entries();
  }

  @Override
  public Stream<T> stream() {
    return StreamSupport.stream(
            Spliterators.spliteratorUnknownSize(
                iterator(), Spliterator.ORDERED | Spliterator.NONNULL),
            false)
        .onClose(this::close);
  }

  @Override
  public long asOf() {
    return await(first).asOf();
  }

  @Override
  public void close() {
    if (!closed) {
      closed = true;
      whenClosed.accept(this);
      coming.completeExceptionally(new ClientClosedException("the listing was closed"));
    }
  }

  private Page<O, T> await(CompletableFuture<Page<O, T>> page) {
    transport.requireMayWait();
    try {
      return BlockingWait.await(page);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new UnavailableException("interrupted while waiting for a page", interrupted);
    }
  }

  private void requireOpen() {
    if (closed) {
      throw new IllegalStateException("the listing was closed");
    }
  }

  private final class Entries implements Iterator<T> {
    private Iterator<T> page = List.<T>of().iterator();
    private boolean last;

    @Override
    public boolean hasNext() {
      if (!last) {
        requireOpen();
      }
      while (!page.hasNext() && !last) {
        turn();
      }
      return page.hasNext();
    }

    /** Waits for the next page and prefetches the one after it. */
    private void turn() {
      Page<O, T> came;
      try {
        came = await(coming);
      } catch (RuntimeException failed) {
        requireOpen();
        close();
        throw failed;
      }
      page = came.entries().iterator();
      if (came.next().isPresent()) {
        coming = fetch.apply(came.next().get());
      } else {
        last = true;
        close();
      }
    }

    @Override
    public T next() {
      if (!hasNext()) {
        throw new NoSuchElementException();
      }
      return page.next();
    }
  }
}
