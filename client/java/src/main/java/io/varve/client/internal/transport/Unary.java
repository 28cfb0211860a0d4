package io.varve.client.internal.transport;

import io.grpc.MethodDescriptor;
import io.varve.client.ClientClosedException;
import io.varve.client.DeadlineExceededException;
import io.varve.client.RetryPolicy;
import io.varve.client.UnavailableException;
import io.varve.client.VarveException;
import io.varve.client.internal.retry.Backoff;
import io.varve.proto.v1.LogServiceGrpc;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Makes unary calls that are safe to repeat, retrying across nodes until the deadline. */
public final class Unary {

  /** An attempt gets a third of the deadline, but at least this long to wait for an election. */
  private static final long MIN_ATTEMPT_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Route route;
  private final Network network;
  private final RetryPolicy policy;
  private final Completions completions;
  private final Set<Attempts<?, ?, ?>> underWay;
  private final AtomicBoolean closed;

  public Unary(Route route, Network network, RetryPolicy policy, Completions completions) {
    this.route = route;
    this.network = network;
    this.policy = policy;
    this.completions = completions;
    this.underWay = ConcurrentHashMap.newKeySet();
    this.closed = new AtomicBoolean();
  }

  private Unary(Route route, Unary owner) {
    this.route = route;
    this.network = owner.network;
    this.policy = owner.policy;
    this.completions = owner.completions;
    this.underWay = owner.underWay;
    this.closed = owner.closed;
  }

  /** Returns an instance for another route, which closes with this one. */
  public Unary on(Route other) {
    return new Unary(other, this);
  }

  public Route route() {
    return route;
  }

  /**
   * Starts a call.
   *
   * @param request builds the request for each attempt
   * @param convert maps the response to the result; an exception fails the future
   * @param preferLeader whether the leader can answer with fewer hops
   */
  public <Q, R, T> CompletableFuture<T> call(
      MethodDescriptor<Q, R> method,
      Supplier<Q> request,
      Function<R, T> convert,
      boolean preferLeader,
      Duration deadline) {
    Attempts<Q, R, T> attempts =
        new Attempts<>(method, request, convert, preferLeader, deadline.toNanos());
    underWay.add(attempts);
    CompletableFuture<T> _ =
        attempts.future.whenComplete((result, failure) -> underWay.remove(attempts));
    if (closed.get()) {
      attempts.failClosed();
    }
    attempts.next();
    return attempts.future;
  }

  /** Fails current and future calls directly, because the threads may be gone. */
  public void close() {
    closed.set(true);
    underWay.forEach(Attempts::failClosed);
  }

  private final class Attempts<Q, R, T> implements UnaryCall.Callback<R> {
    private final MethodDescriptor<Q, R> method;
    private final Supplier<Q> request;
    private final Function<R, T> convert;
    private final boolean preferLeader;
    private final long deadlineNanos;
    private final long timeoutNanos;
    private final Backoff backoff = new Backoff(policy, network::random);
    private final CompletableFuture<T> future = new CompletableFuture<>();
    private @Nullable Nodes cluster;
    private @Nullable Address address;
    private volatile @Nullable VarveException last;

    Attempts(
        MethodDescriptor<Q, R> method,
        Supplier<Q> request,
        Function<R, T> convert,
        boolean preferLeader,
        long timeoutNanos) {
      this.method = method;
      this.request = request;
      this.convert = convert;
      this.preferLeader = preferLeader;
      this.timeoutNanos = timeoutNanos;
      this.deadlineNanos = network.clock().nanoTime() + timeoutNanos;
    }

    void next() {
      if (future.isDone()) {
        return;
      }
      Optional<Nodes> known = route.known();
      if (known.isPresent()) {
        send(known.get());
        return;
      }
      // A lookup is shared, so it can outlast this call's deadline.
      TaskThread.Timer timer =
          network
              .networkThread()
              .schedule(this::expire, deadlineNanos - network.clock().nanoTime());
      if (timer == null) {
        failClosed();
        return;
      }
      route.choose(
          nodes -> {
            timer.cancel();
            send(nodes);
          },
          failure -> {
            timer.cancel();
            retry(failure);
          });
    }

    private void send(Nodes nodes) {
      if (future.isDone()) {
        return;
      }
      long remaining = deadlineNanos - network.clock().nanoTime();
      if (remaining <= 0) {
        expire();
        return;
      }
      Address to = preferLeader ? nodes.leaderOrAny() : nodes.any();
      cluster = nodes;
      address = to;
      long attempt = Math.min(remaining, Math.max(timeoutNanos / 3, MIN_ATTEMPT_NANOS));
      // The other services' calls run on the leader, however far the forwarding node lags.
      boolean isRead = LogServiceGrpc.SERVICE_NAME.equals(method.getServiceName());
      UnaryCall.start(nodes, to, method, request.get(), attempt, this, isRead ? this::next : null);
    }

    @Override
    public void answered(R response, Optional<Address> leader) {
      T result;
      try {
        result = convert.apply(response);
      } catch (RuntimeException refused) {
        completions.fail(future, refused);
        return;
      }
      completions.complete(future, result);
    }

    @Override
    public void failed(Failure reported, Optional<Address> leader) {
      Nodes nodes = Objects.requireNonNull(cluster);
      Failure failure = route.afterFailure(nodes, reported);
      if (address != null && failure.blamesNode()) {
        nodes.failed(address);
      }
      retry(failure);
    }

    @Override
    public void expiredEarly(Failure failure, Optional<Address> leader) {
      retry(route.afterFailure(Objects.requireNonNull(cluster), failure));
    }

    private void retry(Failure failure) {
      // The deadline cuts the last attempt short, which must not hide why the others have failed.
      if (last == null || deadlineNanos - network.clock().nanoTime() > timeoutNanos / 20) {
        last = failure.exception();
      }
      if (!failure.retriable() || backoff.failures() + 1 >= policy.maxAttempts()) {
        completions.fail(future, failure.exception());
        return;
      }
      long wait = backoff.nextNanos(failure.retryAfter().toNanos());
      long remaining = deadlineNanos - network.clock().nanoTime();
      if (network.networkThread().schedule(this::next, Math.min(wait, remaining)) == null) {
        failClosed();
      }
    }

    void failClosed() {
      completions.fail(future, new ClientClosedException("the client is closed"));
    }

    private void expire() {
      String within = "no answer within " + TimeUnit.NANOSECONDS.toMillis(timeoutNanos) + " ms";
      completions.fail(
          future,
          last == null
              ? new DeadlineExceededException(within, null)
              : new UnavailableException(within + ": " + last.getMessage(), last));
    }
  }
}
