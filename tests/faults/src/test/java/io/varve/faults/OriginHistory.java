package io.varve.faults;

import io.varve.proto.v1.Append;
import io.varve.testing.processes.Attempt;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** Records every pushed batch and its outcome. Thread-safe. */
final class OriginHistory {

  /** The kind of batch, which determines its expected outcome. */
  enum Kind {
    /** Matches the buffer and leaves no gap, so its new events commit. */
    TRUE,
    /** Skips sequence numbers, so it is rejected. */
    GAP,
    /** Differs from a committed event or void, so it is rejected. */
    DIVERGING
  }

  /**
   * One attempt to push a batch.
   *
   * @param buffer the buffer that the batch came from
   * @param kind determines the expected outcome
   * @param append the batch
   * @param committed the highest sequence number known to be committed when it was sent
   * @param sent the highest sequence number sent in a valid batch by then
   * @param attempt the outcome
   */
  record Sending(
      OriginBuffer buffer, Kind kind, Append append, long committed, long sent, Attempt attempt) {

    long first() {
      return append.getOrigin().getFirstSequence();
    }

    int length() {
      return append.getEventsCount() + append.getOrigin().getVoidsCount();
    }

    @Override
    public String toString() {
      return "%s run %d to %d of %s".formatted(kind, first(), first() + length() - 1, buffer);
    }
  }

  private final Queue<Sending> sendings = new ConcurrentLinkedQueue<>();

  void add(Sending sending) {
    sendings.add(sending);
  }

  List<Sending> sendings() {
    return List.copyOf(sendings);
  }
}
