package io.varve.node.groups;

import io.varve.node.read.MessageSink;
import io.varve.proto.v1.ConsumeResponse;
import io.varve.proto.v1.Delivery;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.Join;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * One call by which a consumer takes or answers deliveries. Its thread is the {@link
 * Coordinator}'s.
 */
final class Worker {
  /** The most that one message carries, and one parcel more. */
  private static final int MESSAGE_BYTES = 1 << 20;

  private static final long SIGN_OF_LIFE_NANOS = TimeUnit.MILLISECONDS.toNanos(1_500);

  final Reach reach;
  final String name;
  final int batchEvents;

  /**
   * For a fetch, which ends with its first deliveries and leaves them open: when it ends without
   * any.
   */
  final OptionalLong fetchesUntil;

  int credit;

  /** How many deliveries it has not answered. */
  int open;

  /** The log of a delivery whose time has passed since it spoke last. */
  Optional<String> silentIn = Optional.empty();

  /** Whether it is silent, and another can stand in: its credit would only use up attempts. */
  boolean shunned;

  /** Whether it has been told that the group is idle, which it has been since. */
  boolean toldIdle;

  /** Whether its call ends after the next message. */
  boolean leaves;

  private final MessageSink<ConsumeResponse> sink;
  private ConsumeResponse.Builder next = ConsumeResponse.newBuilder();
  private boolean hasNews;
  private int bytes;
  private long spokeNanos;
  private boolean over;

  Worker(
      Join join,
      Predicate<String> mayUse,
      OptionalLong fetchesUntil,
      MessageSink<ConsumeResponse> sink) {
    this.reach = Reach.of(join.getGroup(), mayUse);
    this.name = join.getConsumer();
    this.batchEvents = Math.max(1, join.getBatchEvents());
    this.fetchesUntil = fetchesUntil;
    this.sink = sink;
  }

  boolean hasRoom() {
    return credit > 0 && !shunned && !leaves && bytes < MESSAGE_BYTES && sink.isReady();
  }

  /** The message that it gets when the round is durable. */
  ConsumeResponse.Builder tell() {
    hasNews = true;
    return next;
  }

  void deliver(Delivery delivery, int eventBytes) {
    tell().addDeliveries(delivery);
    bytes += eventBytes;
    credit--;
    open++;
  }

  boolean hasDeliveries() {
    return next.getDeliveriesCount() > 0;
  }

  boolean hasNews() {
    return hasNews;
  }

  /**
   * Sends what it was to be told, or a sign of life if one is due; and ends its call if it leaves.
   */
  void send(long nowNanos) {
    if (hasNews
        || (nowNanos - spokeNanos > SIGN_OF_LIFE_NANOS
            && fetchesUntil.isEmpty()
            && sink.isReady())) {
      sink.next(next.build());
      next = ConsumeResponse.newBuilder();
      hasNews = false;
      bytes = 0;
      spokeNanos = nowNanos;
    }
    if (leaves) {
      over = true;
      sink.completed();
    }
  }

  void fail(Error error) {
    if (!over) {
      over = true;
      sink.failed(error);
    }
  }

  boolean isOver() {
    return over;
  }
}
