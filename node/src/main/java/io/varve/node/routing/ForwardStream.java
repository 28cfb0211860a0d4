package io.varve.node.routing;

import com.google.protobuf.ByteString;
import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.varve.node.routing.RouteResult.Returned;
import io.varve.node.scheduling.Time;
import io.varve.proto.v1.AppendStreamRequest;
import io.varve.proto.v1.AppendStreamResponse;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.LogServiceGrpc;
import io.varve.sources.LogNames;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Forwards appends to the leader. Each session has its own AppendStream, marked as forwarded, which
 * preserves its order and keeps an unknown outcome from ending other callers' streams.
 *
 * <p>When the stream ends, unanswered appends have unknown outcomes, with two exceptions: the
 * connection was never established, or the leader closed the stream normally and so answered
 * everything it accepted.
 */
final class ForwardStream implements AppendRoute, Slot.Attempt {

  /**
   * A stream's dependencies.
   *
   * @param nodeId this node's id
   * @param outstanding shared by all of the node's streams
   * @param results receives the results
   */
  record Context(
      String nodeId,
      Leadership leadership,
      Supplier<ByteString> logIdentity,
      AppendResponses answers,
      Time time,
      ForwardWindow outstanding,
      RouteFactory.Results results) {}

  private final Context context;
  private final Leader leader;
  private final ManagedChannel channel;
  private final ClientCall<AppendStreamRequest, AppendStreamResponse> call;
  private final ConcurrentLinkedQueue<Slot> unanswered = new ConcurrentLinkedQueue<>();

  /** Set before any byte can be sent. */
  private volatile boolean connected;

  private volatile boolean closed;

  /** When a different leader was first seen. Confined to the session. */
  private OptionalLong overtakenNanos = OptionalLong.empty();

  private ForwardStream(Leader leader, ManagedChannel channel, Context context) {
    this.leader = leader;
    this.channel = channel;
    this.context = context;
    CallOptions options =
        CallOptions.DEFAULT
            .withExecutor((Executor) Runnable::run)
            .withStreamTracerFactory(new ConnectionTracer());
    this.call = channel.newCall(LogServiceGrpc.getAppendStreamMethod(), options);
  }

  /**
   * Opens a stream.
   *
   * @param window the maximum number of unanswered appends
   */
  static ForwardStream open(Leader leader, ManagedChannel channel, Context context, int window) {
    ForwardStream stream = new ForwardStream(leader, channel, context);
    Metadata headers = new Metadata();
    headers.put(Forwarding.FORWARDED, context.nodeId());
    stream.call.start(stream.new Listener(), headers);
    stream.call.request(window);
    return stream;
  }

  @Override
  public boolean reserve(Slot slot) {
    return context.outstanding().tryAcquire(slot.bytes(), unanswered.isEmpty());
  }

  @Override
  public void send(Slot slot, boolean followed) {
    slot.handedTo(this);
    if (closed) {
      settle(slot, neverSent());
      return;
    }
    if (slot.expired(context.time().nanoTime())) {
      settle(
          slot,
          context
              .answers()
              .error(
                  ErrorCode.ERROR_CODE_DEADLINE_EXCEEDED,
                  "the deadline passed before the append was forwarded to the leader"));
      return;
    }
    unanswered.add(slot);
    call.sendMessage(
        AppendStreamRequest.newBuilder()
            .setLog(LogNames.encode(slot.destination().log()))
            .setLogIdentity(
                slot.destination().isDefault()
                    ? context.logIdentity().get()
                    : slot.destination().identity())
            .setAppend(slot.append())
            .setTimeoutMillis(timeoutMillis(slot))
            .build());
    if (closed) {
      // A concurrent close may have drained the queue before this slot was added.
      settleUnanswered(Status.UNAVAILABLE);
    }
  }

  @Override
  public boolean leadsToLeader() {
    return !closed && context.leadership().leader().filter(leader::equals).isPresent();
  }

  /**
   * Cancels the call if the former leader stays silent. A live one responds immediately; a dead one
   * may leave its connections open, and callers should not wait for those to time out.
   */
  @Override
  public void overtaken(Iterable<Slot> slots, long nowNanos) {
    boolean anotherLeads =
        context.leadership().isHere()
            || context.leadership().leader().filter(now -> !now.equals(leader)).isPresent();
    if (!anotherLeads) {
      overtakenNanos = OptionalLong.empty();
    } else if (overtakenNanos.isEmpty()) {
      overtakenNanos = OptionalLong.of(nowNanos);
    } else if (nowNanos - overtakenNanos.getAsLong() > LAST_ANSWERS_NANOS && !closed) {
      call.cancel("the leader changed, and the former leader does not respond", null);
      // Use a new connection if that node leads again.
      channel.enterIdle();
    }
  }

  @Override
  public void finish() {
    if (!closed) {
      call.halfClose();
    }
  }

  @Override
  public void abandon() {
    call.cancel("the caller is gone", null);
    // A broken channel may never close the call, which would leak the window.
    settleUnanswered(Status.CANCELLED);
  }

  /** Always false: the leader may already have the append. */
  @Override
  public boolean withdraw() {
    return false;
  }

  /** The remaining time minus a margin, so that the leader's response arrives in time. */
  private int timeoutMillis(Slot slot) {
    long left = TimeUnit.NANOSECONDS.toMillis(slot.deadlineNanos() - context.time().nanoTime());
    return (int) Math.min(Math.max(1, left - DeadlineMargin.marginMillis(left)), Integer.MAX_VALUE);
  }

  private Returned neverSent() {
    return new Returned(
        AppendResponses.unavailable(
            "node " + leader.id() + " at " + leader.address() + " is unreachable"));
  }

  private void settle(Slot slot, RouteResult result) {
    context.outstanding().release(slot.bytes());
    context.results().resultCame(slot, result);
  }

  private void settleUnanswered(Status status) {
    Slot slot;
    while ((slot = unanswered.poll()) != null) {
      settle(slot, whenUnanswered(status));
    }
  }

  private RouteResult whenUnanswered(Status status) {
    if (!connected) {
      return neverSent();
    }
    if (status.isOk()) {
      return new Returned(
          AppendResponses.unavailable(
              "node " + leader.id() + " ended the stream before this append"));
    }
    return context
        .answers()
        .unknown(
            "the connection to the leader, node "
                + leader.id()
                + ", was lost: "
                + (status.getDescription() == null ? status.getCode() : status.getDescription()));
  }

  private final class Listener extends ClientCall.Listener<AppendStreamResponse> {
    @Override
    public void onMessage(AppendStreamResponse response) {
      Slot slot = unanswered.poll();
      if (slot == null) {
        return; // ignore a surplus response
      }
      call.request(1);
      settle(slot, context.answers().of(response));
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      closed = true;

      settleUnanswered(status);
    }
  }

  private final class ConnectionTracer extends ClientStreamTracer.Factory {
    @Override
    public ClientStreamTracer newClientStreamTracer(
        ClientStreamTracer.StreamInfo info, Metadata headers) {
      return new ClientStreamTracer() {
        @Override
        public void streamCreated(Attributes transportAttributes, Metadata sent) {
          connected = true;
        }
      };
    }
  }
}
