package io.varve.node.read;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import io.varve.proto.v1.Error;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** A message sink whose flow control the test drives. */
final class PacedSink<T> implements MessageSink<T> {

  private final BlockingQueue<T> messages = new LinkedBlockingQueue<>();
  private final CompletableFuture<Error> end = new CompletableFuture<>();
  private final AtomicInteger credit = new AtomicInteger();
  private final boolean unlimited;
  private volatile Runnable onReady = () -> {};
  private volatile Runnable onCancel = () -> {};
  private volatile Runnable whenAsked = () -> {};

  private PacedSink(boolean unlimited) {
    this.unlimited = unlimited;
  }

  /** Returns a sink that is always ready. */
  static <T> PacedSink<T> eager() {
    return new PacedSink<>(true);
  }

  /** Returns a sink that needs credit from {@link #take}. */
  static <T> PacedSink<T> paced() {
    return new PacedSink<>(false);
  }

  /** Grants credit for more messages. */
  void take(int count) {
    credit.addAndGet(count);
    onReady.run();
  }

  void cancel() {
    onCancel.run();
  }

  /** Runs an action on the worker's thread at each readiness check. */
  void whenAskedWhetherReady(Runnable action) {
    whenAsked = action;
  }

  @Override
  public boolean isReady() {
    whenAsked.run();
    return unlimited || credit.get() > 0;
  }

  @Override
  public void next(T message) {
    if (end.isDone()) {
      throw new AssertionError("a message after the end");
    }
    if (!unlimited && credit.getAndDecrement() <= 0) {
      throw new AssertionError("a message that the caller was not ready for");
    }
    messages.add(asReceived(message));
  }

  @Override
  public void completed() {
    if (!end.complete(Error.getDefaultInstance())) {
      throw new AssertionError("ended twice");
    }
  }

  @Override
  public void failed(Error error) {
    if (!end.complete(error)) {
      throw new AssertionError("ended twice");
    }
  }

  @Override
  public void onReady(Runnable action) {
    onReady = action;
  }

  @Override
  public void onCancel(Runnable action) {
    onCancel = action;
  }

  /** The next message; fails the test when none comes. */
  T next() throws InterruptedException {
    T message = messages.poll(20, TimeUnit.SECONDS);
    if (message == null) {
      throw new AssertionError("no message came; the end: " + end);
    }
    return message;
  }

  int waiting() {
    return messages.size();
  }

  /** Waits for the end, and returns the error; the default instance on success. */
  Error end() throws Exception {
    return end.get(20, TimeUnit.SECONDS);
  }

  boolean isEnded() {
    return end.isDone();
  }

  /** Serializes and parses a message, as the transport would. */
  @SuppressWarnings("unchecked") // a message's parser makes its type
  static <T> T asReceived(T message) {
    MessageLite sent = (MessageLite) message;
    try {
      return (T) sent.getParserForType().parseFrom(sent.toByteString());
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }
}
