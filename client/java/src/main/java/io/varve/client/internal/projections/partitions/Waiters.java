package io.varve.client.internal.projections.partitions;

import io.varve.client.DeadlineExceededException;
import io.varve.client.OverloadedException;
import io.varve.client.internal.projections.jdbc.JdbcStore;
import io.varve.client.internal.projections.time.Clock;
import io.varve.client.internal.text.Printable;
import io.varve.client.projections.Applied;
import io.varve.client.projections.CheckpointStore;
import io.varve.client.projections.ParkedSource;
import io.varve.client.projections.ProjectionException;
import io.varve.client.projections.ProjectionRunner;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The futures that await a position. Thread-safe; never runs caller code under its lock. */
public final class Waiters {

  /** Bounds the memory held by abandoned futures. */
  static final int MAX = 10_000;

  private record Waiter(long position, CompletableFuture<Applied> future) {}

  private final PriorityQueue<Waiter> waiting =
      new PriorityQueue<>(Comparator.comparingLong(Waiter::position));
  private final LongConsumer awaited;
  private long highest;
  private @Nullable Throwable over;

  /** Reports the highest awaited position to {@code awaited}, or 0 if there is none. */
  public Waiters(LongConsumer awaited) {
    this.awaited = awaited;
  }

  public CompletableFuture<Applied> add(long position) {
    if (position < 0) {
      throw new IllegalArgumentException("position must not be negative: " + position);
    }
    CompletableFuture<Applied> future = new CompletableFuture<>();
    Throwable failure;
    synchronized (this) {
      failure = over;
      if (failure == null && waiting.size() >= MAX) {
        waiting.removeIf(waiter -> waiter.future().isDone());
        if (waiting.size() >= MAX) {
          failure =
              new OverloadedException(
                  "more than " + MAX + " callers await positions of this projection",
                  Duration.ofSeconds(1));
        }
      }
      if (failure == null) {
        waiting.add(new Waiter(position, future));
        highest = Math.max(highest, position);
        awaited.accept(highest);
      }
    }
    if (failure != null) {
      future.completeExceptionally(failure);
    }
    return future;
  }

  /** Forgets the callers that gave up, and returns whether none is left. */
  public synchronized boolean prune() {
    while (!waiting.isEmpty() && waiting.peek().future().isDone()) {
      waiting.remove();
    }
    if (waiting.isEmpty()) {
      highest = 0;
      awaited.accept(0);
    }
    return waiting.isEmpty();
  }

  /**
   * Blocks for a future of {@link #add}, as {@link ProjectionRunner#await(long, Duration)} does.
   */
  public static Applied get(
      Clock clock,
      CompletableFuture<Applied> future,
      String what,
      Supplier<CheckpointStore<?>> store,
      Supplier<Optional<Throwable>> blockedBy,
      long position,
      Duration deadline)
      throws InterruptedException {
    try {
      return clock.get(future, deadline.toNanos());
    } catch (TimeoutException e) {
      Optional<Throwable> blocked = blockedBy.get();
      throw new DeadlineExceededException(
          what
              + " did not reach position "
              + position
              + " within "
              + deadline
              + blockage(blocked)
              + lackOfConnection(store.get(), deadline),
          blocked.orElse(e));
    } catch (ExecutionException e) {
      if (e.getCause() instanceof RuntimeException cause) {
        cause.addSuppressed(e);
        throw cause;
      }
      throw new ProjectionException("waiting for position " + position + " failed", e.getCause());
    } finally {
      future.cancel(false);
    }
  }

  /** The part of a timeout's message that names why the projection is blocked, if it is. */
  public static String blockage(Optional<Throwable> cause) {
    return cause.map(why -> ". It is blocked by " + Printable.line(why.toString())).orElse("");
  }

  private static String lackOfConnection(CheckpointStore<?> store, Duration deadline) {
    long millis =
        store instanceof JdbcStore jdbc ? jdbc.connectionWaits().within(deadline).toMillis() : 0;
    return millis == 0
        ? ""
        : ". For %s ms of that, its runner got no database connection: the database is unreachable, or the pool is exhausted, as by callers that hold a connection while they wait"
            .formatted(millis);
  }

  /** Completes the futures that await {@code position} or an earlier one. */
  public void reached(long position, List<ParkedSource> parked) {
    List<Waiter> done = new ArrayList<>();
    synchronized (this) {
      while (!waiting.isEmpty() && waiting.peek().position() <= position) {
        done.add(waiting.remove());
      }
      prune();
    }
    for (Waiter waiter : done) {
      Set<String> withheld = new HashSet<>();
      for (ParkedSource source : parked) {
        if (source.firstPosition() <= waiter.position()) {
          withheld.add(source.source());
        }
      }
      waiter.future().complete(new Applied(waiter.position(), withheld));
    }
  }

  /** Fails all current and future waiters. */
  public void fail(Throwable why) {
    List<Waiter> all;
    synchronized (this) {
      over = over == null ? why : over;
      all = List.copyOf(waiting);
      waiting.clear();
      awaited.accept(0);
    }
    all.forEach(waiter -> waiter.future().completeExceptionally(why));
  }
}
