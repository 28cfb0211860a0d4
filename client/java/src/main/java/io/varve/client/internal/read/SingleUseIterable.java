package io.varve.client.internal.read;

import java.util.Iterator;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/** The blocking iterator of a read or subscription, which can be obtained only once. */
abstract class SingleUseIterable<T> implements Iterable<T> {
  private final String kind;
  private boolean taken;

  SingleUseIterable(String kind) {
    this.kind = kind;
  }

  /** Implements {@link Iterator#hasNext}. */
  abstract boolean more();

  /** Implements {@link Iterator#next}. */
  abstract T take();

  abstract void close();

  @Override
  public Iterator<T> iterator() {
    if (taken) {
      throw new IllegalStateException("a " + kind + " can be consumed only once");
    }
    taken = true;
    return new Iterator<>() {
      @Override
      public boolean hasNext() {
        return more();
      }

      @Override
      public T next() {
        return take();
      }
    };
  }

  public Stream<T> stream() {
    return StreamSupport.stream(
            Spliterators.spliteratorUnknownSize(
                iterator(), Spliterator.ORDERED | Spliterator.NONNULL | Spliterator.DISTINCT),
            false)
        .onClose(this::close);
  }
}
