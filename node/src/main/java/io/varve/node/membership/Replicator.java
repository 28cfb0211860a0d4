package io.varve.node.membership;

import io.varve.node.config.QuotaOverride;
import io.varve.proto.replicated.v1.Command;
import io.varve.statemachine.AppendOutcome;
import io.varve.statemachine.LogReader;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The Raft operations that appends and reads need: proposing entries and taking read indexes.
 * Thread-safe.
 */
public interface Replicator {

  /** Whether this node leads and accepts entries. The result may be stale immediately. */
  boolean leads();

  /** The reason to reject appends, present while no majority has disk space. Never blocks. */
  default Optional<String> full() {
    return Optional.empty();
  }

  /**
   * The reason the leader holds appends back, present while too few members have the log. Never
   * blocks.
   */
  default Optional<String> holdsBack() {
    return Optional.empty();
  }

  /** The individual quota of a non-default log. */
  default QuotaOverride quotaOf(String log) {
    return QuotaOverride.NONE;
  }

  /** The approximate size of a log's events; 0 for an unknown log. */
  default long bytesOf(String log) {
    return 0;
  }

  /** The local reader of a log, if it exists. */
  default Optional<LogReader> readerOf(String log) {
    return Optional.empty();
  }

  /** The time per append that applying the last entry took; 0 if unknown. Never blocks. */
  default long applyNanosPerAppend() {
    return 0;
  }

  /** The leader's id, if known. */
  Optional<String> leader();

  /**
   * Replicates one entry and applies it.
   *
   * <p>The future completes with one outcome per append, in order, after the entry is fsynced on a
   * majority and applied here. It completes exceptionally with {@link NotAppendedException} when
   * the entry is certainly in no log and never will be, and with {@link OutcomeUnknownException} in
   * every other case. Completion may run on the apply thread: continuations must be short and must
   * not block.
   *
   * @param command the entry; at most 4 MiB and a little
   */
  CompletableFuture<List<AppendOutcome>> replicate(Command command);

  /**
   * Takes a read index from the leader and waits until this node has applied it. Whatever was
   * acknowledged anywhere before this call is visible to reads after it completes. Completes
   * exceptionally with {@link NotAppendedException} when no majority answers in time. Concurrent
   * calls share rounds. Completion may run on the apply thread: see {@link #replicate}.
   */
  CompletableFuture<Void> readBarrier();

  /** Sends followers the commit index now; called when the pipeline goes idle after a commit. */
  void announceCommit();

  /** The entry was definitely not appended and never will be, or a read could not be served. */
  final class NotAppendedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public NotAppendedException(String message) {
      super(message);
    }
  }

  /** The entry was submitted to Raft and may or may not be committed, now or later. */
  final class OutcomeUnknownException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public OutcomeUnknownException(String message, Throwable cause) {
      super(message, cause);
    }
  }
}
