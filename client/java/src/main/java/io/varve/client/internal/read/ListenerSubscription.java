package io.varve.client.internal.read;

import io.varve.client.DeadlineExceededException;
import io.varve.client.ErasureNotice;
import io.varve.client.Event;
import io.varve.client.FieldErasureNotice;
import io.varve.client.OverloadedException;
import io.varve.client.SubscribeOptions;
import io.varve.client.Subscription;
import io.varve.client.SubscriptionItem;
import io.varve.client.SubscriptionItem.CaughtUp;
import io.varve.client.SubscriptionItem.Checkpoint;
import io.varve.client.SubscriptionListener;
import io.varve.client.SubscriptionStream;
import io.varve.client.UnavailableException;
import io.varve.client.VarveClient;
import io.varve.client.VarveException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Calls a listener on a dedicated thread, so that the listener may block. */
public final class ListenerSubscription implements Subscription {

  private static final Logger LOG = LoggerFactory.getLogger(ListenerSubscription.class);
  private static final AtomicLong NUMBER = new AtomicLong();

  private static final long RETRY_MILLIS = 100;

  private final VarveClient client;
  private final SubscriptionStream items;
  private final SubscriptionListener listener;
  private final CompletableFuture<Void> done = new CompletableFuture<>();

  /** Empty if the listener takes notices as events. */
  private final Optional<FieldErasureDispatch> fieldErasures;

  private volatile boolean closed;

  private ListenerSubscription(
      VarveClient client, SubscribeOptions options, SubscriptionListener listener) {
    this.client = client;
    this.listener = listener;
    this.fieldErasures =
        handlesErasures(listener)
            ? Optional.of(
                new FieldErasureDispatch(
                    "the subscription of " + listener.getClass().getName(),
                    options.filter(),
                    event -> {},
                    event -> true,
                    handlesFields(listener) ? Optional.of(event -> true) : Optional.empty()))
            : Optional.empty();
    this.items = client.follow(optionsFor(options, listener));
  }

  public static ListenerSubscription start(
      VarveClient client, SubscribeOptions options, SubscriptionListener listener) {
    ListenerSubscription subscription = new ListenerSubscription(client, options, listener);
    Thread thread = new Thread(subscription::run, "varve-subscription-" + NUMBER.incrementAndGet());
    thread.setDaemon(true);
    thread.start();
    return subscription;
  }

  /** Enables missing-event and erasure notices if the listener overrides their callbacks. */
  private static SubscribeOptions optionsFor(
      SubscribeOptions options, SubscriptionListener listener) {
    return new SubscribeOptions(
        options.source(),
        options.filter(),
        options.start(),
        options.tellMissing() || overrides(listener, "onMissing", Event.class),
        options.tellErasures() || handlesErasures(listener),
        options.name());
  }

  private static boolean handlesErasures(SubscriptionListener listener) {
    return overrides(listener, "onErased", ErasureNotice.class) || handlesFields(listener);
  }

  private static boolean handlesFields(SubscriptionListener listener) {
    return overrides(listener, "onFieldsErased", Event.class);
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

  private void deliver(Event event) throws Exception {
    Optional<FieldErasureNotice> ofFields = FieldErasureNotice.of(event);
    if (event.isMissing()) {
      listener.onMissing(event);
    } else if (ofFields.isPresent() && fieldErasures.isPresent()) {
      deliverChanges(fieldErasures.get(), ofFields.get());
    } else {
      ErasureNotice.of(event).ifPresentOrElse(listener::onErased, () -> listener.onEvent(event));
    }
  }

  /** Outlasts an outage, as the subscription itself does. */
  private void deliverChanges(FieldErasureDispatch dispatch, FieldErasureNotice notice)
      throws Exception {
    while (!closed) {
      try {
        dispatch.run(client, notice, listener::onFieldsErased);
        return;
      } catch (ChangedEvents.UnreadableException e) {
        VarveException failure = e.failure();
        if (!(closed
            || failure instanceof UnavailableException
            || failure instanceof OverloadedException
            || failure instanceof DeadlineExceededException)) {
          throw failure;
        }
        TimeUnit.MILLISECONDS.sleep(RETRY_MILLIS);
      }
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
    closed = true;
    items.close();
  }
}
