package io.varve.client.internal.read;

import io.varve.client.SubscriptionItem;
import io.varve.client.SubscriptionStream;
import java.time.Duration;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** A blocking iterator over a subscription. */
final class DefaultSubscriptionStream extends SingleUseIterable<SubscriptionItem>
    implements SubscriptionStream {

  /** The length of one wait, which is repeated indefinitely. */
  private static final long FOREVER = TimeUnit.DAYS.toNanos(365);

  private final SubscribeCall call;
  private final BlockingItems items;
  private final Consumer<AutoCloseable> whenClosed;

  private volatile boolean closed;

  DefaultSubscriptionStream(
      SubscribeCall call, BlockingItems items, Consumer<AutoCloseable> whenClosed) {
    super("subscription");
    this.call = call;
    this.items = items;
    this.whenClosed = whenClosed;
  }

  @Override
  boolean more() {
    while (!closed) {
      if (items.await(FOREVER)) {
        return !closed;
      }
      if (items.isOver()) {
        return !closed && items.await(0);
      }
    }
    return false;
  }

  @Override
  SubscriptionItem take() {
    if (!more()) {
      throw new NoSuchElementException("the subscription was closed");
    }
    return items.next();
  }

  @Override
  public Optional<SubscriptionItem> poll(Duration timeout) {
    return !closed && items.await(Math.max(0, timeout.toNanos()))
        ? Optional.of(items.next())
        : Optional.empty();
  }

  @Override
  public void close() {
    if (!closed) {
      closed = true;
      call.cancel();
      whenClosed.accept(this);
      items.ended();
    }
  }
}
