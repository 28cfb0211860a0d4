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
 * One stream of appends to a node. Belongs to the append thread: its owner hears of everything
 * there, in order, and of nothing once it has abandoned the stream.
 */
final class AppendStream extends ClientCall.Listener<AppendStreamResponse> {

  /** Whoever sends appends over the stream. */
  interface Owner {
    /** The stream takes appends. May be called more than once. */
    void opened(AppendStream stream);

    /** The oldest append that was sent and not answered is answered. */
    void answered(AppendStreamResponse response);

    /** The stream is gone: what it has not answered may or may not have landed. */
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

  /** Whether the node has announced, with its first answer, that it takes frames. */
  private volatile boolean frames;

  /** Set once gRPC has called from another thread: from then on order needs the task queue. */
  private volatile boolean offThread;

  /**
   * A stream, still to be started.
   *
   * @param leads whether the node leads; otherwise it forwards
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
    // Answers are bounded by what was sent.
    call.request(Integer.MAX_VALUE);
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

  /**
   * Sends an append, at the next {@link #flush} at the latest. The log stays the same until then.
   */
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

  /** Ends it from this side; nothing it still says is heard. */
  void abandon(String why) {
    abandoned = true;
    call.cancel(why, null);
  }

  private void onThread(Runnable task) {
    if (!offThread && thread.isCurrent()) {
      task.run();
    } else {
      offThread = true;
      // Not if the client is closed: nobody waits for an answer then.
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
