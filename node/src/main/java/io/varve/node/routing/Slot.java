package io.varve.node.routing;

import io.varve.proto.v1.Append;
import org.jspecify.annotations.Nullable;

/** One append of a session, from its arrival to its answer. */
final class Slot {

  private final Destination destination;
  private final Append append;
  private final int bytes;
  private final long deadlineNanos;
  private final boolean held;
  private volatile @Nullable RouteResult result;

  /** Confined to the session. */
  private @Nullable Attempt attempt;

  /** A slot for an append that holds a share of the node's budget. */
  Slot(Destination destination, Append append, int bytes, long deadlineNanos) {
    this.destination = destination;
    this.append = append;
    this.held = true;
    this.bytes = bytes;
    this.deadlineNanos = deadlineNanos;
  }

  /** A slot for an already rejected append, which keeps its response in order. */
  Slot(Destination destination, RouteResult.Answered answered, int bytes) {
    this.destination = destination;
    this.append = Append.getDefaultInstance();
    this.held = false;
    this.bytes = bytes;
    this.deadlineNanos = 0;
    this.result = answered;
  }

  /** Whether the slot counts against the node's budget. */
  boolean held() {
    return held;
  }

  Destination destination() {
    return destination;
  }

  Append append() {
    return append;
  }

  int bytes() {
    return bytes;
  }

  long deadlineNanos() {
    return deadlineNanos;
  }

  boolean expired(long nowNanos) {
    return deadlineNanos - nowNanos <= 0;
  }

  @Nullable RouteResult result() {
    return result;
  }

  void setResult(RouteResult newResult) {
    result = newResult;
  }

  void handedTo(Attempt newAttempt) {
    attempt = newAttempt;
  }

  /** Whether the append was dispatched and has no result yet. */
  boolean isOut() {
    return attempt != null && result == null;
  }

  /** Whether the append was forwarded and has no result yet. */
  boolean isOutAtAnotherNode() {
    return isOut() && attempt instanceof ForwardStream;
  }

  /** Tries to withdraw the append; true if it definitely will not commit. */
  boolean withdraw() {
    return attempt == null || attempt.withdraw();
  }

  /** Prepares the slot for a retry. */
  void reset() {
    attempt = null;
    result = null;
  }

  /** One dispatch of an append. */
  interface Attempt {
    /** Tries to withdraw the append; true if it definitely will not commit. */
    boolean withdraw();
  }
}
