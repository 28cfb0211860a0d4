package io.varve.client.internal.read;

import io.varve.client.Head;
import io.varve.client.SubscribeOptions;
import io.varve.client.SubscriptionItem;
import io.varve.client.SubscriptionStream;
import io.varve.client.internal.transport.ClientSettings;
import io.varve.client.internal.transport.LogState;
import io.varve.client.internal.transport.Route;
import io.varve.client.internal.transport.Transport;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.function.Supplier;

/** Starts subscriptions: as a publisher, or as a stream that blocks. Thread-safe. */
public final class Subscriptions {

  private final ClientSettings settings;
  private final Transport transport;
  private final Route route;
  private final LogState log;
  private final OpenReads open;
  private final Supplier<CompletableFuture<Head>> linearizableHead;

  public Subscriptions(
      ClientSettings settings,
      Transport transport,
      Route route,
      LogState log,
      OpenReads open,
      Supplier<CompletableFuture<Head>> linearizableHead) {
    this.settings = settings;
    this.transport = transport;
    this.route = route;
    this.log = log;
    this.open = open;
    this.linearizableHead = linearizableHead;
  }

  public Flow.Publisher<SubscriptionItem> publisher(SubscribeOptions options) {
    Objects.requireNonNull(options, "options");
    Executor executor = settings.executor().orElseGet(transport::networkExecutor);
    return new ItemPublisher(
        executor,
        delivery -> {
          open.requireClientOpen();
          open.add(delivery);
          SubscribeCall call = subscribeCall(options, delivery);
          begin(call, options, delivery);
          return call;
        },
        open::remove);
  }

  public SubscriptionStream stream(SubscribeOptions options) {
    Objects.requireNonNull(options, "options");
    open.requireClientOpen();
    BlockingItems items = new BlockingItems(transport);
    SubscribeCall call = subscribeCall(options, items);
    items.of(call);
    DefaultSubscriptionStream stream = new DefaultSubscriptionStream(call, items, open::remove);
    open.add(stream);
    begin(call, options, items);
    return stream;
  }

  private SubscribeCall subscribeCall(SubscribeOptions options, Sink sink) {
    return new SubscribeCall(
        route,
        log,
        transport.networkThread(),
        settings.retry(),
        options,
        linearizableHead,
        settings.subscriptionSilence(),
        sink);
  }

  /** Starts a subscription. One that is to start after the head reads the head first. */
  private void begin(SubscribeCall call, SubscribeOptions options, Sink sink) {
    if (options.start() != SubscribeOptions.AfterHead.INSTANCE) {
      call.begin();
      return;
    }
    // If the node chose the head, a subscription that resumes on another node before its first
    // event would skip what was appended in between.
    CompletableFuture<Head> _ =
        linearizableHead
            .get()
            .whenComplete((head, error) -> {
              if (error == null) {
                call.beginAfter(head.position());
              } else if (!call.isOver()) {
                sink.failed(error);
              }
            });
  }
}
