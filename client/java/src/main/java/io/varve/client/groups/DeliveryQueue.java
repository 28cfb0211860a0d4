package io.varve.client.groups;

import io.varve.client.Delivery;
import io.varve.client.Event;
import io.varve.client.internal.api.Answer;
import io.varve.client.internal.api.DeliveryStream;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds a consumer's deliveries across its streams: queues them for the handlers, times the
 * handlers, and grants flow control credit. Thread-safe.
 */
final class DeliveryQueue {
  private static final Logger LOG = LoggerFactory.getLogger(GroupConsumer.class);

  /** A delivery queued for longer than this is handed back for another consumer. */
  private static final long LONGEST_WAIT_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** How long the leader holds the deliveries of a broken stream. */
  private static final long HOLD_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** How many timed-out handlers may still run, beyond one for each slot. */
  private static final int SPARE_HANDLERS = 64;

  private final String group;
  private final PrefetchWindow window;
  private final int maxTimedOut;
  private final LongSupplier nanoTime;

  /** By number, the deliveries that may be open on the leader. */
  private final Map<Long, HeldDelivery> open = new LinkedHashMap<>();

  private final Deque<HeldDelivery> waiting = new ArrayDeque<>();

  /** Deliveries that wait for an earlier handler of their source. */
  private final Set<HeldDelivery> blocked = new LinkedHashSet<>();

  /** Deliveries whose handlers occupy a slot. */
  private final Set<HeldDelivery> running = new LinkedHashSet<>();

  private @Nullable DeliveryStream stream;
  private volatile boolean closed;
  private long disconnectedNanos;
  private long answerNanos;
  private int unusedCredit;
  private int timedOut;

  DeliveryQueue(String group, int concurrency, LongSupplier nanoTime) {
    this.group = group;
    this.window = new PrefetchWindow(concurrency);
    this.maxTimedOut = concurrency + SPARE_HANDLERS;
    this.nanoTime = nanoTime;
  }

  // ---- the stream ----

  synchronized List<Delivery> claims() {
    return open.values().stream().map(held -> held.delivery).toList();
  }

  /** Handles a message, and returns its receipt without the confirmations of renewals. */
  synchronized Answer.Receipt receive(DeliveryStream from, DeliveryStream.News news) {
    long now = nanoTime.getAsLong();
    List<Long> confirmed = new ArrayList<>();
    for (long number : news.receipt().confirmed()) {
      HeldDelivery held = open.get(number);
      if (held != null && held.unconfirmedRenewals-- == 0) {
        open.remove(number);
        confirmed.add(number);
      }
    }
    news.cancelled().forEach(this::discard);
    news.receipt().late().forEach(this::discard);
    news.joined().ifPresent(definition -> joined(from, definition.settings().timeToAnswer(), now));
    unusedCredit -= news.deliveries().size();
    for (Delivery delivery : news.deliveries()) {
      HeldDelivery held = new HeldDelivery(delivery, now);
      open.put(held.number(), held);
      waiting.add(held);
    }
    if (!waiting.isEmpty()) {
      notifyAll();
    }
    grant();
    return new Answer.Receipt(confirmed, news.receipt().late());
  }

  private void joined(DeliveryStream joined, Duration timeToAnswer, long now) {
    stream = joined;
    answerNanos = timeToAnswer.toNanos();
    unusedCredit = 0;
    for (HeldDelivery kept : open.values()) {
      kept.renewedNanos = now;
      kept.unconfirmedRenewals = 0;
      if (kept.answer != null) {
        joined.answer(kept.answer);
      }
    }
  }

  private void discard(long number) {
    HeldDelivery held = open.remove(number);
    if (held != null) {
      waiting.remove(held);
      blocked.remove(held);
      held.cancel();
    }
  }

  synchronized void disconnected() {
    if (stream != null) {
      stream = null;
      disconnectedNanos = nanoTime.getAsLong();
    }
  }

  synchronized void cancelHandlers() {
    running.forEach(HeldDelivery::cancel);
  }

  private void answer(HeldDelivery held, Answer answer) {
    held.answer = answer;
    send(held, answer);
  }

  private void send(HeldDelivery held, Answer answer) {
    if (stream != null && open.containsKey(held.number())) {
      stream.answer(answer);
    }
  }

  private void grant() {
    int credit = window.size() - unusedCredit - waiting.size() - running.size();
    if (credit > 0 && stream != null && !closed) {
      unusedCredit += credit;
      stream.grant(credit);
    }
  }

  // ---- time ----

  /**
   * Runs the periodic checks. Call several times per ack timeout.
   *
   * @return how many handlers have timed out just now; their threads need replacing
   * @throws IllegalStateException if too many timed-out handlers still run
   */
  synchronized int tick() {
    long now = nanoTime.getAsLong();
    if (stream == null && now - disconnectedNanos >= HOLD_NANOS) {
      cancelHandlers();
    }
    List<HeldDelivery> overdue =
        running.stream()
            .filter(held -> now - held.handlerSinceNanos > Math.max(held.timeoutNanos, answerNanos))
            .toList();
    overdue.forEach(this::timeOut);
    if (timedOut > maxTimedOut) {
      throw new IllegalStateException(
          timedOut
              + " handlers have timed out and ignore their cancellation; the limit is "
              + maxTimedOut);
    }
    blocked.removeIf(held -> unblock(held, now));
    running.forEach(held -> renewIfDue(held, now));
    handBackStale(now);
    grant();
    return overdue.size();
  }

  private void timeOut(HeldDelivery held) {
    String why =
        "the handler did not finish within "
            + TimeUnit.NANOSECONDS.toMillis(Math.max(held.timeoutNanos, answerNanos))
            + " ms";
    Event event = held.delivery.events().get(held.index);
    LOG.warn("group {}: version {} of source {}: {}", group, event.version(), event.source(), why);
    answer(
        held,
        held.cancelled
            ? Answer.handBack(held.number(), held.index)
            : Answer.refuse(held.number(), held.index, why));
    held.cancel();
    running.remove(held);
    timedOut++;
    window.shrink();
  }

  /** Returns whether a blocked delivery was queued again or refused. */
  private boolean unblock(HeldDelivery held, long now) {
    renewIfDue(held, now);
    if (!held.isSourceBusy()) {
      held.queuedNanos = now;
      waiting.add(held);
      notifyAll();
      return true;
    }
    if (now - held.queuedNanos > answerNanos) {
      answer(
          held,
          Answer.refuse(held.number(), 0, "an earlier handler of this source is still running"));
      return true;
    }
    return false;
  }

  private void renewIfDue(HeldDelivery held, long now) {
    if (now - held.renewedNanos >= answerNanos / 3) {
      held.renewedNanos = now;
      held.unconfirmedRenewals++;
      send(held, Answer.moreTime(held.number()));
    }
  }

  private void handBackStale(long now) {
    while (!waiting.isEmpty()
        && now - waiting.element().queuedNanos > Math.min(LONGEST_WAIT_NANOS, answerNanos / 3)) {
      HeldDelivery stale = waiting.remove();
      answer(stale, Answer.handBack(stale.number(), 0));
      window.shrink();
    }
  }

  // ---- handlers ----

  /** Waits for a delivery, and starts the time of its first event; empty once this is closed. */
  synchronized Optional<HeldDelivery> take() throws InterruptedException {
    while (!closed) {
      long now = nanoTime.getAsLong();
      handBackStale(now);
      grant();
      HeldDelivery held = stream == null ? null : waiting.poll();
      if (held == null) {
        wait();
      } else if (held.tryLockSource()) {
        held.handlerSinceNanos = now;
        held.timeoutNanos = answerNanos;
        running.add(held);
        return Optional.of(held);
      } else {
        blocked.add(held);
      }
    }
    return Optional.empty();
  }

  synchronized void moreTime(HeldDelivery held) {
    if (!held.cancelled) {
      held.handlerSinceNanos = nanoTime.getAsLong();
    }
  }

  /** Moves on to a delivery's next event, unless the handled ones should be acknowledged first. */
  synchronized boolean advance(HeldDelivery held) {
    long now = nanoTime.getAsLong();
    if (closed || stream == null || held.cancelled || now - held.queuedNanos > answerNanos / 4) {
      return false;
    }
    held.index++;
    held.handlerSinceNanos = now;
    return true;
  }

  /**
   * Answers a delivery, and releases its source.
   *
   * @return false if the handler had timed out, so that another thread has its slot
   */
  synchronized boolean finished(HeldDelivery held, Answer answer, long tookNanos) {
    held.unlockSource();
    if (!running.remove(held)) {
      timedOut--;
      return false;
    }
    // A cancelled handler may have returned without doing its work.
    answer(held, held.cancelled ? Answer.handBack(held.number(), held.index) : answer);
    window.handled(tookNanos);
    return true;
  }

  synchronized void close() {
    closed = true;
    notifyAll();
  }

  boolean isClosed() {
    return closed;
  }

  synchronized boolean isDrained() {
    return closed && running.isEmpty();
  }
}
