package io.varve.faults;

import io.varve.proto.v1.Append;
import io.varve.testing.processes.Attempt;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Records every append attempt and version read of a test's clients, for {@link HistoryChecker} to
 * check against the log. Thread-safe.
 */
final class History {
  private final Queue<Operation> operations = new ConcurrentLinkedQueue<>();
  private final Queue<VersionRead> reads = new ConcurrentLinkedQueue<>();

  /** One append and all its attempts. Its event ids are unique within the history. */
  static final class Operation {
    private final Append append;
    private final long invokedNanos;
    private final List<Answer> answers = new ArrayList<>(2); // guarded by itself

    private Operation(Append append, long invokedNanos) {
      this.append = append;
      this.invokedNanos = invokedNanos;
    }

    Append append() {
      return append;
    }

    /** When it was first sent. */
    long invokedNanos() {
      return invokedNanos;
    }

    /** Returns the attempts so far, in order of completion. */
    List<Answer> answers() {
      synchronized (answers) {
        return List.copyOf(answers);
      }
    }

    /** Records the outcome of an attempt that has just completed. */
    Attempt answered(long sentNanos, Attempt attempt) {
      synchronized (answers) {
        answers.add(new Answer(attempt, sentNanos, System.nanoTime()));
      }
      return attempt;
    }

    /** Returns whether any attempt succeeded. */
    boolean acknowledged() {
      return answers().stream().anyMatch(answer -> answer.attempt() instanceof Attempt.Committed);
    }

    /** Returns whether any attempt had an unknown outcome. */
    boolean everUnknown() {
      return answers().stream().anyMatch(answer -> answer.attempt() instanceof Attempt.Unknown);
    }

    /** The id of its first event, which names it. */
    String name() {
      return append.getEvents(0).getId();
    }

    @Override
    public String toString() {
      return name();
    }
  }

  /**
   * A completed attempt.
   *
   * @param attempt the outcome, which may be unknown
   * @param sentNanos when the request was sent
   * @param endedNanos when the response or failure arrived
   */
  record Answer(Attempt attempt, long sentNanos, long endedNanos) {}

  /**
   * A linearizable read of a source's version.
   *
   * @param source the source
   * @param version the returned version
   * @param sentNanos when the request was sent
   * @param endedNanos when the response arrived
   */
  record VersionRead(String source, long version, long sentNanos, long endedNanos) {}

  /** Records an append just before its first attempt. */
  Operation begin(Append append) {
    Operation operation = new Operation(append, System.nanoTime());
    operations.add(operation);
    return operation;
  }

  /** Records a linearizable read that has just completed. */
  void read(String source, long version, long sentNanos) {
    reads.add(new VersionRead(source, version, sentNanos, System.nanoTime()));
  }

  List<Operation> operations() {
    return List.copyOf(operations);
  }

  List<VersionRead> reads() {
    return List.copyOf(reads);
  }

  /** How many appends were acknowledged so far. */
  long acknowledged() {
    return operations.stream().filter(Operation::acknowledged).count();
  }
}
