package io.varve.client.internal.append;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A client's appends in their order. They wait, are sent, and are answered in that order. Those
 * that must be sent again are put before everything that waits, once everything sent is answered.
 * Belongs to the append thread.
 */
final class AppendLine {

  private final int maxSent;
  private final long maxSentBytes;
  private final ArrayDeque<AppendOp> waiting = new ArrayDeque<>();
  private final ArrayDeque<AppendOp> sent = new ArrayDeque<>();
  private final List<AppendOp> again = new ArrayList<>();
  private long sentBytes;

  /**
   * An empty line.
   *
   * @param maxSent how many appends may be sent and not answered
   * @param maxSentBytes how many bytes of them; a single larger append goes alone
   */
  AppendLine(int maxSent, long maxSentBytes) {
    this.maxSent = maxSent;
    this.maxSentBytes = maxSentBytes;
  }

  /** Those that wait to be sent. */
  ArrayDeque<AppendOp> waiting() {
    return waiting;
  }

  /** Those that were sent and are not answered, the oldest first. */
  ArrayDeque<AppendOp> sent() {
    return sent;
  }

  /** Those that were answered or lost, and must be sent again. */
  List<AppendOp> again() {
    return again;
  }

  /** The next one to send, if one waits and may be sent now. */
  @Nullable AppendOp next() {
    boolean room = sent.size() < maxSent && (sentBytes < maxSentBytes || sent.isEmpty());
    return room ? waiting.poll() : null;
  }

  /** Notes that the one that {@link #next} gave was sent. */
  void sent(AppendOp op) {
    sent.add(op);
    sentBytes += op.size();
  }

  /** Takes the oldest that was sent: it is answered, or its stream has ended. */
  @Nullable AppendOp pollSent() {
    AppendOp op = sent.poll();
    if (op != null) {
      sentBytes -= op.size();
    }
    return op;
  }

  /** Puts those that must be sent again before everything newer, in their order. */
  void requeue() {
    for (int i = again.size() - 1; i >= 0; i--) {
      waiting.addFirst(again.get(i));
    }
    again.clear();
  }

  /**
   * Whether the numbers a run lacks are those of a run that was turned away before it, and will be
   * sent again before it too.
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
