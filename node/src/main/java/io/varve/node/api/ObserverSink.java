package io.varve.node.api;

import io.grpc.stub.ServerCallStreamObserver;
import io.varve.node.read.MessageSink;
import io.varve.proto.v1.Error;

/** Adapts a gRPC response stream to a {@link MessageSink}. */
final class ObserverSink<T> implements MessageSink<T> {

  private final ServerCallStreamObserver<T> observer;
  private final String caller = CallContext.subscriberName();
  private volatile Runnable onReady = () -> {};
  private volatile Runnable onCancel = () -> {};
  private volatile boolean cancelled;

  ObserverSink(ServerCallStreamObserver<T> observer) {
    this.observer = observer;
    // gRPC accepts handlers only while the call starts, and a stream may begin later.
    observer.setOnReadyHandler(() -> onReady.run());
    observer.setOnCancelHandler(() -> {
      cancelled = true;
      onCancel.run();
    });
  }

  @Override
  public boolean isReady() {
    return observer.isReady();
  }

  @Override
  public void next(T message) {
    observer.onNext(message);
  }

  @Override
  public void completed() {
    observer.onCompleted();
  }

  @Override
  public void failed(Error error) {
    observer.onError(Statuses.of(error));
  }

  @Override
  public void onReady(Runnable action) {
    onReady = action;
  }

  @Override
  public void onCancel(Runnable action) {
    onCancel = action;
    if (cancelled) {
      action.run();
    }
  }

  boolean isCancelled() {
    return cancelled;
  }

  @Override
  public String caller() {
    return caller;
  }
}
