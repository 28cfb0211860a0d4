package io.varve.node.api;

import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.varve.node.read.MessageSink;
import io.varve.proto.v1.Error;
import java.util.Optional;

/**
 * Sends messages to a group's consumer, from any thread. Rechecks the token before each message,
 * and sends nothing after the call has ended.
 */
final class ConsumerSink<T> implements MessageSink<T> {
  private final ServerCallStreamObserver<T> call;
  private final ObserverSink<T> sink;
  private final Optional<AuthenticatedCall<?, ?>> caller = AuthenticatedCall.current();

  private boolean over;
  private volatile boolean refused;
  private volatile Runnable onBroken = () -> {};

  ConsumerSink(ServerCallStreamObserver<T> call) {
    this.call = call;
    this.sink = new ObserverSink<>(call);
  }

  @Override
  public boolean isReady() {
    return sink.isReady();
  }

  @Override
  public synchronized void next(T message) {
    if (!over) {
      caller.ifPresent(AuthenticatedCall::review);
      sink.next(message);
    }
  }

  @Override
  public synchronized void completed() {
    if (!over) {
      over = true;
      sink.completed();
    }
  }

  @Override
  public void failed(Error error) {
    failed(Statuses.of(error));
  }

  synchronized void failed(StatusRuntimeException status) {
    if (!over) {
      over = true;
      call.onError(status);
    }
  }

  synchronized boolean isOver() {
    return over || sink.isCancelled();
  }

  /** Fails the call. Its handler sees a cancellation. */
  void refuse(Error error) {
    failed(error);
    refused = true;
    onBroken.run();
  }

  @Override
  public void onReady(Runnable action) {
    sink.onReady(action);
  }

  @Override
  public void onCancel(Runnable action) {
    onBroken = action;
    sink.onCancel(action);
    if (refused) {
      action.run();
    }
  }
}
