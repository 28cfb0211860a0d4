package io.varve.client.internal.read;

import io.varve.client.ErasureNotice;
import io.varve.client.Event;
import io.varve.client.SubscribeOptions;
import io.varve.client.Subscription;
import io.varve.client.SubscriptionItem;
import io.varve.client.SubscriptionItem.CaughtUp;
import io.varve.client.SubscriptionItem.Checkpoint;
import io.varve.client.SubscriptionListener;
import io.varve.client.SubscriptionStream;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Calls a listener on a dedicated thread, so that the listener may block. */
public final class ListenerSubscription implements Subscription {

  private static final Logger LOG = LoggerFactory.getLogger(ListenerSubscription.class);
  private static final AtomicLong NUMBER = new AtomicLong();

  private final SubscriptionStream items;
  private final SubscriptionListener listener;
  private final CompletableFuture<Void> done = new CompletableFuture<>();

  private ListenerSubscription(SubscriptionStream items, SubscriptionListener listener) {
    this.items = items;
    this.listener = listener;
  }

  public static ListenerSubscription start(
      SubscriptionStream items, SubscriptionListener listener) {
    ListenerSubscription subscription = new ListenerSubscription(items, listener);
    Thread thread = new Thread(subscription::run, "varve-subscription-" + NUMBER.incrementAndGet());
    thread.setDaemon(true);
    thread.start();
    return subscription;
  }

  /** Enables missing-event and erasure notices if the listener overrides their callbacks. */
  public static SubscribeOptions optionsFor(
      SubscribeOptions options, SubscriptionListener listener) {
    return new SubscribeOptions(
        options.source(),
        options.filter(),
        options.start(),
        options.tellMissing() || overrides(listener, "onMissing", Event.class),
        options.tellErasures() || overrides(listener, "onErased", ErasureNotice.class),
        options.name());
  }

  private static boolean overrides(
      SubscriptionListener listener, String method, Class<?> parameter) {
    try {
      return listener.getClass().getMethod(method, parameter).getDeclaringClass()
          != SubscriptionListener.class;
    } catch (NoSuchMethodException cannotHappen) {
      throw new IllegalStateException(cannotHappen);
    }
  }

  private void deliver(Event event) {
    if (event.isMissing()) {
      listener.onMissing(event);
    } else {
      ErasureNotice.of(event).ifPresentOrElse(listener::onErased, () -> listener.onEvent(event));
    }
  }

  private void run() {
    try (items) {
      for (SubscriptionItem item : items) {
        if (item instanceof Event event) {
          deliver(event);
        } else if (item instanceof CaughtUp caughtUp) {
          listener.onCaughtUp(caughtUp.position());
        } else if (item instanceof Checkpoint checkpoint) {
          listener.onCheckpoint(checkpoint.position());
        }
      }
      done.complete(null);
    } catch (Throwable failure) {
      try {
        listener.onError(failure);
      } catch (Throwable fromListener) {
        LOG.warn(
            "a subscription has ended with {}, and its listener failed in onError",
            failure,
            fromListener);
      }
      done.completeExceptionally(failure);
    }
  }

  @Override
  public CompletableFuture<Void> done() {
    return done;
  }

  @Override
  public void close() {
    items.close();
  }
}
