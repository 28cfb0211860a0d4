package io.varve.client.internal.append;

import io.varve.client.internal.transport.Address;
import io.varve.client.internal.transport.Failure;
import io.varve.client.internal.transport.Nodes;
import io.varve.proto.v1.AppendStreamResponse;

/**
 * One log's appends on an {@link AppendCall}. Append thread only. The owner's callbacks run there
 * in order; no response or end is reported after {@link #abandon}.
 */
final class AppendStream {

  /** Receives the stream's callbacks. */
  interface Owner {
    /** Called when the stream is ready. */
    void opened(AppendStream stream);

    /** Called with the response to the oldest in-flight append. */
    void answered(AppendStreamResponse response);

    /** Called when the stream ends. Unanswered appends may or may not have committed. */
    void ended(AppendStream stream, Failure failure);
  }

  private final AppendCall call;
  private final boolean leads;
  private final boolean shared;
  private final Owner owner;
  private boolean abandoned;

  /**
   * Creates a stream without starting it.
   *
   * @param leads whether the node is the leader; otherwise it forwards
   * @param shared whether other logs may use the same call
   */
  AppendStream(AppendCall call, boolean leads, boolean shared, Owner owner) {
    this.call = call;
    this.leads = leads;
    this.shared = shared;
    this.owner = owner;
  }

  void start() {
    call.join(this);
  }

  AppendCall call() {
    return call;
  }

  Nodes nodes() {
    return call.nodes();
  }

  Address address() {
    return call.address();
  }

  /** Whether the node led when the stream was opened. */
  boolean leads() {
    return leads;
  }

  boolean isShared() {
    return shared;
  }

  /** Sends an append by the call's next flush. {@code log} must not change before then. */
  void send(byte[] log, AppendOp op, int timeoutMillis) {
    call.send(this, log, op, timeoutMillis);
  }

  /** Leaves the call and ignores further responses. */
  void abandon(String why) {
    abandoned = true;
    call.leave(this, why);
  }

  void opened() {
    owner.opened(this);
  }

  void answered(AppendStreamResponse response) {
    if (!abandoned) {
      owner.answered(response);
    }
  }

  void ended(Failure failure) {
    owner.ended(this, failure);
  }
}
