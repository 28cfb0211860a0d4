package io.varve.node.groups;

import io.varve.node.read.FieldNoticeGuard;
import io.varve.node.read.MessageSink;
import io.varve.proto.v1.ConsumeResponse;
import io.varve.proto.v1.Delivery;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.Join;
import java.util.Collection;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The state of one consumer call. Confined to the {@link Coordinator}'s thread. */
final class ConsumerSession {
  /** Message size limit; the last parcel may exceed it. */
  private static final int MESSAGE_BYTES = 1 << 20;

  private static final long SIGN_OF_LIFE_NANOS = TimeUnit.MILLISECONDS.toNanos(1_500);

  final GroupTarget reach;
  final String name;
  final int batchEvents;
  final boolean resumable;

  /** Once it has stopped the consumer, the call ends with the last open delivery. */
  final FieldNoticeGuard guard;

  /** The deadline of a fetch. A fetch ends earlier with its first deliveries, which stay open. */
  final OptionalLong fetchesUntil;

  int credit;

  /** The number of unanswered deliveries. */
  int open;

  /** The source of the last delivery that timed out since the consumer's last message. */
  @Nullable PendingSource timedOut;

  /** Whether it has stopped answering for several sources, as if it had crashed. */
  boolean frozen;

  long receivedNanos;

  /** The suspect among its open deliveries, if any. */
  @Nullable PendingSource suspect;

  /** Whether {@link Isolation} keeps other deliveries from this consumer. */
  boolean reserved;

  /** Until this time, {@link Isolation} takes this consumer only if it is idle. */
  long unreservedUntilNanos;

  /** Whether the consumer was notified of the current idle period. */
  boolean idleReported;

  /** Whether the call ends after the next message. */
  boolean leaves;

  private final MessageSink<ConsumeResponse> sink;
  private ConsumeResponse.Builder next = ConsumeResponse.newBuilder();
  private boolean hasNews;
  private int bytes;
  private long spokeNanos;
  private boolean over;

  ConsumerSession(
      Join join,
      Predicate<String> mayUse,
      OptionalLong fetchesUntil,
      MessageSink<ConsumeResponse> sink) {
    this.reach = GroupTarget.of(join.getGroup(), mayUse);
    this.name = join.getConsumer();
    this.batchEvents = Math.max(1, join.getBatchEvents());
    this.fetchesUntil = fetchesUntil;
    this.resumable = join.getResumable();
    this.guard = new FieldNoticeGuard(!join.getKnowsFieldErasures());
    this.sink = sink;
  }

  boolean isSilent() {
    return timedOut != null;
  }

  /** A silent consumer may be dead, so it gets only logs that no other one takes. */
  boolean serves(String log, Collection<ConsumerSession> all) {
    return reach.includes(log)
        && (!isSilent()
            || all.stream().noneMatch(other -> !other.isSilent() && other.reach.includes(log)));
  }

  boolean hasCapacity() {
    return !reserved && canReceive();
  }

  boolean canReceive() {
    return credit > 0 && !leaves && !guard.hasStopped() && bytes < MESSAGE_BYTES && sink.isReady();
  }

  /** Returns the pending message, sent once the round is durable. */
  ConsumeResponse.Builder nextResponse() {
    hasNews = true;
    return next;
  }

  void deliver(Delivery delivery, int eventBytes) {
    nextResponse().addDeliveries(delivery);
    bytes += eventBytes;
    credit--;
  }

  void opened(PendingSource source) {
    open++;
    if (source.suspect) {
      suspect = source;
    }
  }

  void closed(PendingSource source) {
    open--;
    if (source.equals(suspect)) {
      suspect = null;
    }
  }

  void cancel(long delivery) {
    if (resumable) {
      nextResponse().addCancelled(delivery);
    }
  }

  boolean hasDeliveries() {
    return next.getDeliveriesCount() > 0;
  }

  boolean hasNews() {
    return hasNews;
  }

  /**
   * Sends the pending message or a due heartbeat, then ends the call if the consumer is leaving.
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
    if (guard.hasStopped() && open == 0) {
      fail(guard.error().error());
    } else if (leaves) {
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
