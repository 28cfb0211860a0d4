package io.varve.client.groups;

import io.varve.client.Delivery;
import io.varve.client.internal.api.Answer;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * A delivery from its arrival until its answer is confirmed. Guarded by its {@link DeliveryQueue}.
 */
final class HeldDelivery {
  private record Source(UUID group, String log, String name) {}

  /** The sources that have a running handler, in all consumers of this process. */
  private static final Set<Source> BUSY = ConcurrentHashMap.newKeySet();

  final Delivery delivery;
  private final Source source;

  long queuedNanos;

  /** When the leader's ack timeout last started, and how many renewals it has yet to confirm. */
  long renewedNanos;

  int unconfirmedRenewals;

  /** The index of the event being handled, and when its handler's time began. */
  int index;

  long handlerSinceNanos;

  /** The group's ack timeout when handling began; an update does not shorten it. */
  long timeoutNanos;

  @Nullable Thread thread;
  @Nullable Answer answer;
  volatile boolean cancelled;

  HeldDelivery(Delivery delivery, long nowNanos) {
    this.delivery = delivery;
    this.source = new Source(delivery.group(), delivery.log(), delivery.events().get(0).source());
    this.queuedNanos = nowNanos;
    this.renewedNanos = nowNanos;
  }

  long number() {
    return delivery.number();
  }

  boolean isSourceBusy() {
    return BUSY.contains(source);
  }

  /** Takes the source for the calling thread, unless another handler has it. */
  boolean tryLockSource() {
    boolean locked = BUSY.add(source);
    if (locked) {
      thread = Thread.currentThread();
    }
    return locked;
  }

  void unlockSource() {
    thread = null;
    BUSY.remove(source);
  }

  void cancel() {
    if (!cancelled) {
      cancelled = true;
      if (thread != null) {
        thread.interrupt();
      }
    }
  }
}
