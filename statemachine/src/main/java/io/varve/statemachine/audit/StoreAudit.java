package io.varve.statemachine.audit;

import com.google.protobuf.ByteString;
import io.varve.sources.LogNames;
import io.varve.statemachine.EmptyStoreException;
import io.varve.statemachine.RemovalTotals;
import io.varve.statemachine.StoreException;
import java.nio.file.Path;
import java.util.List;
import java.util.NoSuchElementException;

/**
 * Checks a store's consistency: recomputes the chain hash from the event records, and compares
 * every index with them in both directions.
 *
 * <p>A clean audit proves that the records match the chain hash in {@code meta}, and that reads,
 * conditions and retries find exactly those records. It cannot detect a history altered together
 * with its chain hash (compare with another node for that), or a lost append id, which nothing else
 * in the store refers to.
 */
public final class StoreAudit {

  /** A report lists no more problems than this; the others are counted. */
  public static final int MAX_PROBLEMS = 100;

  private StoreAudit() {}

  /**
   * The result of an audit.
   *
   * @param head the position of the newest event record; 0 = none
   * @param chainPosition the position of {@code chainHash}
   * @param chainHash the recomputed chain hash, as 64 hexadecimal digits
   * @param appliedTerm the Raft term of the newest applied entry; 0 = none
   * @param appliedIndex its Raft index; −1 = none
   * @param logIdentity the log identity, 16 bytes; empty if the log is not founded
   * @param problems the inconsistencies, each with column family and key; at most {@value
   *     #MAX_PROBLEMS}
   * @param problemCount the number of problems, listed or not
   * @param gone the stubs and holes found in the reported log
   * @param logs the number of logs checked
   */
  public record Report(
      long head,
      long chainPosition,
      String chainHash,
      long appliedTerm,
      long appliedIndex,
      ByteString logIdentity,
      List<String> problems,
      long problemCount,
      RemovalTotals gone,
      long logs) {
    public Report {
      problems = List.copyOf(problems);
    }

    /** Whether nothing is wrong. */
    public boolean clean() {
      return problemCount == 0;
    }
  }

  /**
   * Audits the store in a directory. Reads all of it and changes nothing.
   *
   * <p>If the store is open elsewhere, only its flushed state is audited, and concurrent file
   * deletions can fail the audit. Audit a checkpoint instead.
   *
   * @throws EmptyStoreException if nothing was ever flushed to it
   * @throws StoreException if there is no store, or it cannot be opened
   */
  public static Report run(Path directory) {
    return run(directory, Long.MAX_VALUE);
  }

  /**
   * Audits the store in a directory, and reports the chain hash at a position, so that stores that
   * have come to different heads can be compared.
   *
   * @param chainPosition the position; the head if that is lower
   * @throws EmptyStoreException if nothing was ever flushed to it
   * @throws StoreException if there is no store, or it cannot be opened at all
   */
  public static Report run(Path directory, long chainPosition) {
    return run(directory, LogNames.DEFAULT, chainPosition, (position, head) -> {});
  }

  /**
   * Audits a store and reports progress. The report has the problems of all logs, and the head,
   * hash and totals of the named log.
   *
   * @throws NoSuchElementException if there is no such log
   */
  public static Report run(Path directory, String log, long chainPosition, Listener listener) {
    return StoreAuditor.run(directory, log, chainPosition, listener);
  }

  /**
   * Called after each event record is checked, with sums over all logs. A log's indexes are checked
   * after its last event.
   */
  @FunctionalInterface
  public interface Listener {
    void checked(long position, long head);
  }
}
