package io.varve.client.internal.transport;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.varve.client.UnauthenticatedException;
import io.varve.client.VarveException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** One attempt at a unary call. */
public final class UnaryCall {

  /** One method is called, once, on a network thread. */
  public interface Callback<R> {
    /** Called on success, with the leader that the node named, if any. */
    void answered(R response, Optional<Address> leader);

    /** Called on failure; the node may still have named a leader. */
    void failed(Failure failure, Optional<Address> leader);

    /** Called after a timeout too short to blame the node, which is being checked instead. */
    default void expiredEarly(Failure failure, Optional<Address> leader) {
      failed(failure, leader);
    }
  }

  private UnaryCall() {}

  public static <Q, R> void start(
      Nodes nodes,
      Address address,
      MethodDescriptor<Q, R> method,
      Q request,
      long timeoutNanos,
      Callback<R> callback) {
    start(nodes, address, method, request, timeoutNanos, callback, null);
  }

  /**
   * Starts a call that may be cancelled if its node lags.
   *
   * @param repeat runs instead of the callback in that case; null = never cancel
   */
  static <Q, R> void start(
      Nodes nodes,
      Address address,
      MethodDescriptor<Q, R> method,
      Q request,
      long timeoutNanos,
      Callback<R> callback,
      @Nullable Runnable repeat) {
    ManagedChannel channel;
    try {
      channel = nodes.control(address);
    } catch (VarveException closed) {
      callback.failed(new Failure(closed, false, false, Duration.ZERO), Optional.empty());
      return;
    }
    new Attempt<>(nodes, address, channel, method, timeoutNanos, callback, repeat).send(request);
  }

  private static final class Attempt<Q, R> extends ClientCall.Listener<R>
      implements NodeWatch.Movable {
    private final Nodes nodes;
    private final Address address;
    private final ManagedChannel channel;
    private final long timeoutNanos;
    private final Deadline deadline;
    private final ClientCall<Q, R> call;
    private final Callback<R> callback;
    private final @Nullable Runnable repeat;
    private Optional<Address> leader = Optional.empty();
    private @Nullable R response;
    private volatile boolean moving;
    private volatile boolean closed;

    Attempt(
        Nodes nodes,
        Address address,
        ManagedChannel channel,
        MethodDescriptor<Q, R> method,
        long timeoutNanos,
        Callback<R> callback,
        @Nullable Runnable repeat) {
      this.nodes = nodes;
      this.address = address;
      this.channel = channel;
      this.timeoutNanos = timeoutNanos;
      this.deadline = nodes.in(timeoutNanos);
      this.call = channel.newCall(method, CallOptions.DEFAULT.withDeadline(deadline));
      this.callback = callback;
      this.repeat = repeat;
    }

    void send(Q request) {
      call.start(this, new Metadata());
      // Request two, so that the end of the call is delivered with the response.
      call.request(2);
      call.sendMessage(request);
      call.halfClose();
      // Only now, because sending on a cancelled call throws.
      if (repeat != null) {
        nodes.watch().add(this, address);
        if (closed) {
          nodes.watch().remove(this);
        }
      }
    }

    @Override
    public void move() {
      moving = true;
      call.cancel("the node is lagging", null);
    }

    @Override
    public void onHeaders(Metadata headers) {
      nodes.learnFeatures(address, headers);
      leader = nodes.learn(headers);
      nodes.learnLag(address, headers);
    }

    @Override
    public void onMessage(R message) {
      response = message;
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      closed = true;
      nodes.watch().remove(this);
      Optional<Address> named = nodes.learn(trailers);
      if (named.isPresent()) {
        leader = named;
      }
      R answer = response;
      if (status.isOk() && answer != null) {
        nodes.answered(address);
        callback.answered(answer, leader);
        return;
      }
      nodes.learnLag(address, trailers);
      if (moving && repeat != null) {
        repeat.run();
        return;
      }
      Failure failure = Failure.of(status, trailers, nodes.nameOf(address));
      if (failure.blamesNode() && usedUpShortTimeout()) {
        // Keep the connection: it is shared, and a new one would make the next call expire too.
        nodes.watch().check(address);
        callback.expiredEarly(failure, leader);
        return;
      }
      // A renewed certificate is presented only on a new connection.
      if (!failure.fromServer() || failure.exception() instanceof UnauthenticatedException) {
        nodes.discardControl(address, channel);
      }
      callback.failed(failure, leader);
    }

    /** Half counts as used up, because a node gives up shortly before the deadline. */
    private boolean usedUpShortTimeout() {
      return timeoutNanos < NodeWatch.MIN_FAILOVER_NANOS
          && deadline.timeRemaining(TimeUnit.NANOSECONDS) <= timeoutNanos / 2;
    }
  }
}
