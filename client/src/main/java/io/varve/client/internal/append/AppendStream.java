package io.varve.client.internal.append;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.varve.client.internal.transport.Address;
import io.varve.client.internal.transport.Failure;
import io.varve.client.internal.transport.Nodes;
import io.varve.client.internal.transport.TaskThread;
import io.varve.proto.features.Feature;
import io.varve.proto.v1.AppendStreamResponse;
import org.jspecify.annotations.Nullable;

/**
 * One append stream to a node. Append thread only. The owner's callbacks run there in order; no
 * response or end is reported after {@link #abandon}.
 */
final class AppendStream extends ClientCall.Listener<AppendStreamResponse> {

  /** Receives the stream's callbacks. */
  interface Owner {
    /** Called when the stream is ready, possibly more than once. */
    void opened(AppendStream stream);

    /** Called with the response to the oldest in-flight append. */
    void answered(AppendStreamResponse response);

    /** Called when the stream ends. Unanswered appends may or may not have landed. */
    void ended(AppendStream stream, Failure failure);
  }

  private final Address address;
  private final boolean leads;
  private final ClientCall<AppendFrame, AppendStreamResponse> call;
  private final TaskThread thread;
  private final Nodes nodes;
  private final Owner owner;
  private boolean answeredAny;
  private boolean abandoned;
  private @Nullable AppendFrame gathered;

  /** Whether the node's response headers announced support for multi-append frames. */
  private volatile boolean frames;

  /** Set once gRPC calls back on another thread; later callbacks are queued to keep their order. */
  private volatile boolean offThread;

  /**
   * Creates a stream without starting it.
   *
   * @param leads whether the node is the leader; otherwise it forwards
   */
  AppendStream(
      Address address,
      boolean leads,
      ManagedChannel channel,
      TaskThread thread,
      Nodes nodes,
      Owner owner) {
    this.address = address;
    this.leads = leads;
    this.call = channel.newCall(AppendFrame.METHOD, CallOptions.DEFAULT);
    this.thread = thread;
    this.nodes = nodes;
    this.owner = owner;
  }

  void start() {
    call.start(this, Feature.announceAll(new Metadata()));
    // The send window already bounds the responses.
    call.request(Integer.MAX_VALUE);
  }

  Nodes nodes() {
    return nodes;
  }

  Address address() {
    return address;
  }

  /** Whether the node led when the stream was opened. */
  boolean leads() {
    return leads;
  }

  /** Whether any append was answered. */
  boolean answeredAny() {
    return answeredAny;
  }

  /** Sends an append by the next {@link #flush}. {@code log} must not change before then. */
  void send(byte[] log, AppendOp op, int timeoutMillis) {
    if (gathered == null || !frames || !gathered.add(op.body, op.encodedId, timeoutMillis)) {
      flush();
      gathered = new AppendFrame(log, op.body, op.encodedId, timeoutMillis);
    }
  }

  void flush() {
    AppendFrame frame = gathered;
    gathered = null;
    if (frame != null) {
      call.sendMessage(frame);
    }
  }

  /** Cancels the stream and ignores further responses. */
  void abandon(String why) {
    abandoned = true;
    call.cancel(why, null);
  }

  private void onThread(Runnable task) {
    if (!offThread && thread.isCurrent()) {
      task.run();
    } else {
      offThread = true;
      // A closed client drops the task; no caller is waiting by then.
      boolean unused = thread.execute(task);
    }
  }

  @Override
  public void onReady() {
    onThread(() -> owner.opened(this));
  }

  @Override
  public void onHeaders(Metadata headers) {
    frames = Feature.FRAMES.isAnnouncedIn(headers);
    nodes.learn(headers);
  }

  @Override
  public void onMessage(AppendStreamResponse message) {
    if (!offThread && thread.isCurrent()) {
      heard(message);
    } else {
      onThread(() -> heard(message));
    }
  }

  private void heard(AppendStreamResponse message) {
    for (int i = 0; i <= message.getFurtherCount() && !abandoned; i++) {
      answeredAny = true;
      owner.answered(i == 0 ? message : message.getFurther(i - 1));
    }
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    nodes.learn(trailers);
    onThread(
        () -> {
          if (!abandoned) {
            owner.ended(
                this,
                status.isOk()
                    ? Failure.local(address + " ended the stream")
                    : Failure.of(status, trailers));
          }
        });
  }
}
