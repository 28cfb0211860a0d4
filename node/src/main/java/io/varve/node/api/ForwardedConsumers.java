package io.varve.node.api;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.varve.node.groups.GroupManager;
import io.varve.node.wire.Errors;
import io.varve.proto.v1.ConsumeRequest;
import io.varve.proto.v1.ConsumeResponse;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.GroupServiceGrpc;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;

/** Proxies consumer calls to the leader. Thread-safe; never blocks. */
final class ForwardedConsumers implements AutoCloseable {
  private static final Error STOPS =
      Errors.of(ErrorCode.ERROR_CODE_UNAVAILABLE, "this node is shutting down");

  private final Set<Relay<?, ?>> open = ConcurrentHashMap.newKeySet();
  private volatile boolean closed;

  /** Forwards a Consume stream. */
  GroupManager.Call consume(Channel leader, ConsumerSink<ConsumeResponse> caller) {
    Relay<ConsumeRequest, ConsumeResponse> relay =
        start(leader, GroupServiceGrpc.getConsumeMethod(), caller);
    return new GroupManager.Call() {
      @Override
      public void onRequest(ConsumeRequest request, Runnable taken) {
        if (request.getJoin().getResumable()) {
          relay.resumable = true;
        }
        relay.send(request, taken);
      }

      @Override
      public void leave() {
        relay.halfClose();
      }
    };
  }

  /** Forwards a call with a single request. */
  <Q, A> void call(
      Channel leader, MethodDescriptor<Q, A> method, Q request, ConsumerSink<A> caller) {
    Relay<Q, A> relay = start(leader, method, caller);
    relay.send(request, () -> {});
    relay.halfClose();
  }

  private <Q, A> Relay<Q, A> start(
      Channel leader, MethodDescriptor<Q, A> method, ConsumerSink<A> caller) {
    Relay<Q, A> relay =
        new Relay<>(
            leader.newCall(method, CallOptions.DEFAULT),
            caller,
            method.getType().serverSendsOneMessage());
    open.add(relay);
    relay.start();
    if (closed) {
      relay.stop();
    }
    return relay;
  }

  /**
   * Makes the consumers reconnect elsewhere. The leader reclaims their deliveries without counting
   * a failure.
   */
  @Override
  public void close() {
    closed = true;
    open.forEach(Relay::stop);
  }

  /** Proxies one call, with flow control in both directions. */
  private final class Relay<Q, A> extends ClientCall.Listener<A> {
    private final ClientCall<Q, A> leader;
    private final ConsumerSink<A> caller;
    private final boolean unary;
    private final AtomicBoolean owesRequest = new AtomicBoolean();

    // Guarded by this.
    private final List<Runnable> untaken = new ArrayList<>();
    private boolean sendsNoMore;

    private volatile boolean stopped;

    /** Cancelling such a call makes the leader hold its deliveries; leaving would hand them on. */
    private volatile boolean resumable;

    Relay(ClientCall<Q, A> leader, ConsumerSink<A> caller, boolean unary) {
      this.leader = leader;
      this.caller = caller;
      this.unary = unary;
    }

    void start() {
      leader.start(this, new Metadata());
      leader.request(1);
      caller.onReady(this::readOn);
      caller.onCancel(this::cancel);
    }

    void send(Q request, Runnable taken) {
      synchronized (this) {
        if (sendsNoMore) {
          return;
        }
        leader.sendMessage(request);
        untaken.add(taken);
      }
      onReady();
    }

    synchronized void halfClose() {
      if (!sendsNoMore) {
        sendsNoMore = true;
        leader.halfClose();
      }
    }

    private synchronized void cancel() {
      sendsNoMore = true;
      leader.cancel("the consumer is gone", null);
    }

    void stop() {
      stopped = true;
      if (unary || resumable) {
        cancel();
      } else {
        halfClose();
        readOn();
      }
    }

    @Override
    public void onReady() {
      List<Runnable> taken;
      synchronized (this) {
        taken = leader.isReady() ? List.copyOf(untaken) : List.of();
        untaken.subList(0, taken.size()).clear();
      }
      taken.forEach(Runnable::run);
    }

    @Override
    public void onMessage(A message) {
      caller.next(message);
      owesRequest.set(true);
      readOn();
    }

    private void readOn() {
      if ((unary || stopped || caller.isReady()) && owesRequest.getAndSet(false)) {
        leader.request(1);
      }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      open.remove(this);
      if (stopped) {
        caller.failed(STOPS);
      } else if (status.isOk()) {
        caller.completed();
      } else {
        caller.failed(Statuses.passedOn(status.asRuntimeException(trailers)));
      }
    }
  }
}
