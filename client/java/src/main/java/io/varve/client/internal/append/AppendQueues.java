package io.varve.client.internal.append;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The ordered queues of waiting, in-flight and to-be-retried appends. Once all in-flight appends
 * are answered, retries go ahead of the waiting ones. Append thread only.
 */
final class AppendQueues {

  private final int maxSent;
  private final long maxSentBytes;
  private final ArrayDeque<AppendOp> waiting = new ArrayDeque<>();
  private final ArrayDeque<AppendOp> sent = new ArrayDeque<>();
  private final List<AppendOp> again = new ArrayList<>();
  private long sentBytes;

  /**
   * Creates empty queues.
   *
   * @param maxSent the maximum number of appends in flight
   * @param maxSentBytes the in-flight size at which sending pauses; one append may exceed it
   */
  AppendQueues(int maxSent, long maxSentBytes) {
    this.maxSent = maxSent;
    this.maxSentBytes = maxSentBytes;
  }

  /** Appends waiting to be sent. */
  ArrayDeque<AppendOp> waiting() {
    return waiting;
  }

  /** Appends in flight, oldest first. */
  ArrayDeque<AppendOp> sent() {
    return sent;
  }

  /** Rejected or unanswered appends that must be retried. */
  List<AppendOp> again() {
    return again;
  }

  /** Removes the next waiting append; null if there is none or the window is full. */
  @Nullable AppendOp next() {
    boolean capacity = sent.size() < maxSent && (sentBytes < maxSentBytes || sent.isEmpty());
    return capacity ? waiting.poll() : null;
  }

  /** Marks an append from {@link #next} as in flight. */
  void sent(AppendOp op) {
    sent.add(op);
    sentBytes += op.size();
  }

  /** Removes the oldest in-flight append, after its response or the end of its stream. */
  @Nullable AppendOp pollSent() {
    AppendOp op = sent.poll();
    if (op != null) {
      sentBytes -= op.size();
    }
    return op;
  }

  /** Moves the retries to the front of the waiting queue, in order. */
  void requeue() {
    for (int i = again.size() - 1; i >= 0; i--) {
      waiting.addFirst(again.get(i));
    }
    again.clear();
  }

  /**
   * Whether an earlier run of the same buffer awaits a retry, which will close the sequence gap.
   */
  boolean isBehindOneOfItsBuffer(AppendOp op) {
    for (AppendOp before : again) {
      if (before.open && before.isOfTheSameBuffer(op)) {
        return true;
      }
    }
    return false;
  }
}
