package io.varve.client.groups;

import io.varve.client.Answer;
import io.varve.client.Delivery;
import io.varve.client.DeliveryStream;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Queues deliveries for a consumer's handlers and grants flow control credit. Thread-safe. */
final class DeliveryQueue {
  /** A delivery queued for longer than this is handed back for another consumer. */
  private static final long LONGEST_WAIT_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** A delivery, with the stream by which it is answered. */
  record Item(Delivery delivery, DeliveryStream stream, long arrivedNanos, long answerNanos) {
    boolean isStale(long nowNanos) {
      return nowNanos - arrivedNanos > Math.min(LONGEST_WAIT_NANOS, answerNanos / 2);
    }
  }

  private final PrefetchWindow window;
  private final Deque<Item> waiting = new ArrayDeque<>();

  private volatile @Nullable DeliveryStream current;
  private volatile boolean closed;
  private long answerNanos;
  private int unusedCredit;
  private int running;

  DeliveryQueue(int concurrency) {
    this.window = new PrefetchWindow(concurrency);
  }

  synchronized void joined(DeliveryStream stream, Duration timeToAnswer) {
    current = stream;
    answerNanos = timeToAnswer.toNanos();
    unusedCredit = 0;
    grant();
  }

  /** Discards the queued deliveries, which ended with the stream. */
  synchronized void ended() {
    current = null;
    waiting.clear();
  }

  synchronized void add(DeliveryStream stream, List<Delivery> deliveries) {
    long now = System.nanoTime();
    unusedCredit -= deliveries.size();
    deliveries.forEach(delivery -> waiting.add(new Item(delivery, stream, now, answerNanos)));
    handBackStale();
    if (!waiting.isEmpty()) {
      notifyAll();
    }
  }

  private void handBackStale() {
    long now = System.nanoTime();
    while (!waiting.isEmpty() && waiting.element().isStale(now)) {
      Item stale = waiting.remove();
      stale.stream().answer(Answer.handBack(stale.delivery().number(), 0));
      window.shrink();
    }
    grant();
  }

  /** The next delivery to handle; empty once this is closed. */
  synchronized Optional<Item> take() throws InterruptedException {
    for (handBackStale(); waiting.isEmpty() && !closed; handBackStale()) {
      wait();
    }
    if (closed) {
      return Optional.empty();
    }
    running++;
    return Optional.of(waiting.remove());
  }

  /** Answers a handled delivery. The next {@link #take} grants credit for it. */
  synchronized void finished(Item item, Answer answer, long tookNanos) {
    item.stream().answer(answer);
    running--;
    window.handled(tookNanos);
  }

  private void grant() {
    DeliveryStream stream = current;
    int credit = window.size() - unusedCredit - waiting.size() - running;
    if (credit > 0 && stream != null && !closed) {
      unusedCredit += credit;
      stream.grant(credit);
    }
  }

  /** Whether the handler may continue with the delivery's remaining events. */
  boolean isWanted(Item item) {
    return !closed && item.stream().equals(current);
  }

  synchronized void close() {
    closed = true;
    notifyAll();
  }

  boolean isClosed() {
    return closed;
  }

  synchronized boolean isDrained() {
    return closed && running == 0;
  }
}
