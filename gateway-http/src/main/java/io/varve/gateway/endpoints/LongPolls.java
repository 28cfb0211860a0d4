package io.varve.gateway.endpoints;

import io.varve.client.Event;
import io.varve.client.SubscribeOptions;
import io.varve.client.SubscriptionItem;
import io.varve.client.SubscriptionItem.CaughtUp;
import io.varve.client.SubscriptionItem.Checkpoint;
import io.varve.client.VarveClient;
import io.varve.gateway.http.Problem;
import io.varve.gateway.http.ProblemCode;
import io.varve.gateway.http.ProblemException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Flow;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The pending long polls. Each subscribes from the end of its page until an event matches. Polls
 * beyond the limit fail with {@code OVERLOADED}. Thread-safe.
 */
final class LongPolls implements AutoCloseable {
  private static final Duration RETRY = Duration.ofSeconds(2);

  private final int limit;
  private final AtomicInteger count = new AtomicInteger();
  private final Set<Waiter> waiting = ConcurrentHashMap.newKeySet();
  private volatile boolean closed;

  /**
   * @param limit the maximum number of concurrent polls; each uses a cluster subscription
   */
  LongPolls(int limit) {
    this.limit = limit;
  }

  /**
   * The result of a long poll.
   *
   * @param matched whether an event matched
   * @param position the event's position; without a match, the last position scanned, or 0 if
   *     unknown
   */
  record Outcome(boolean matched, long position) {}

  /**
   * Waits for an event.
   *
   * @param timer runs the timeout
   */
  CompletableFuture<Outcome> await(
      VarveClient client, SubscribeOptions options, Duration wait, ScheduledExecutorService timer) {
    if (closed) {
      return CompletableFuture.completedFuture(new Outcome(false, 0));
    }
    if (count.incrementAndGet() > limit) {
      count.decrementAndGet();
      return CompletableFuture.failedFuture(
          new ProblemException(
              Problem.of(
                      ProblemCode.OVERLOADED,
                      "too many requests are waiting for events (limit " + limit + ")")
                  .retryAfter(RETRY)));
    }
    Waiter waiter = new Waiter();
    waiting.add(waiter);
    ScheduledFuture<?> timeout =
        timer.schedule(waiter::giveUp, wait.toMillis(), TimeUnit.MILLISECONDS);
    CompletableFuture<Outcome> outcome = waiter.outcome;
    // Clean up after any outcome: a match, a timeout or cancellation.
    var _ =
        outcome.whenComplete((result, failure) -> {
          timeout.cancel(false);
          waiter.cancel();
          waiting.remove(waiter);
          count.decrementAndGet();
        });
    client.subscribe(options).subscribe(waiter);
    if (closed) {
      waiter.giveUp();
    }
    return outcome;
  }

  int count() {
    return count.get();
  }

  /** Completes all pending and future polls without a match. */
  @Override
  public void close() {
    closed = true;
    waiting.forEach(Waiter::giveUp);
  }

  private static final class Waiter implements Flow.Subscriber<SubscriptionItem> {
    private final CompletableFuture<Outcome> outcome = new CompletableFuture<>();
    private volatile Flow.@Nullable Subscription subscription;
    private volatile long seen;

    void giveUp() {
      outcome.complete(new Outcome(false, seen));
    }

    void cancel() {
      Flow.Subscription running = subscription;
      if (running != null) {
        running.cancel();
      }
    }

    @Override
    public void onSubscribe(Flow.Subscription running) {
      subscription = running;
      if (outcome.isDone()) {
        running.cancel();
      } else {
        running.request(1);
      }
    }

    @Override
    public void onNext(SubscriptionItem item) {
      if (item instanceof Event event) {
        outcome.complete(new Outcome(true, event.position()));
        return;
      }
      if (item instanceof CaughtUp caughtUp) {
        seen = Math.max(seen, caughtUp.position());
      } else if (item instanceof Checkpoint checkpoint) {
        seen = Math.max(seen, checkpoint.position());
      }
      Flow.Subscription running = subscription;
      if (running != null) {
        running.request(1);
      }
    }

    @Override
    public void onError(Throwable failure) {
      outcome.completeExceptionally(failure);
    }

    @Override
    public void onComplete() {
      giveUp();
    }
  }
}
