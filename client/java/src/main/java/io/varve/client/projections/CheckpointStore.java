package io.varve.client.projections;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.function.UnaryOperator;

/**
 * Stores the checkpoints and parked sources of projections. Thread-safe.
 *
 * <p>Each owner of a partition has a <em>fencing token</em>, and a greater token fences all smaller
 * ones. A commit succeeds only if the stored token and position still match, which is checked in
 * the commit's own transaction. A replaced runner that resumes after a pause of any length
 * therefore stores nothing.
 *
 * <p>Methods throw {@link CheckpointStoreException} if the store is unreachable. Lock waits are
 * bounded.
 *
 * @param <T> the transaction type passed to handlers; {@link NoTransaction} if there is none
 */
public interface CheckpointStore<T> {

  /**
   * Returns whether the handler's writes commit atomically with the checkpoint. If so, events are
   * applied exactly once, otherwise at least once.
   */
  boolean transactional();

  /**
   * Registers a generation with checkpoints at position 0, or checks the arguments against its
   * existing registration. The first generation of a projection is live immediately.
   *
   * @param partitions the number of partitions; fixed for the generation
   * @param shared whether several runners share the partitions; fixed for the generation
   * @param logIdentity the log that the positions refer to
   * @throws ProjectionException if the generation is registered with different partitioning or for
   *     another log, or if a newer generation is live
   */
  void open(String projection, int generation, int partitions, boolean shared, UUID logIdentity);

  /**
   * Atomically updates a text that is kept with an opened generation, and is empty at first.
   * Runners that {@linkplain TypedHandlers.Builder#deferUnknownTypes defer} record in it which
   * events they apply.
   *
   * @param update returns the new text; if it throws, nothing changes and the exception propagates
   * @return false if this store keeps no such text, which is the default; the runner then warns
   */
  default boolean updateSelection(String projection, int generation, UnaryOperator<String> update) {
    return false;
  }

  /**
   * Returns an id that all instances of this store agree on for an opened projection, and that no
   * other store has. Runners divide partitions only with those of the same store, so that each
   * store gets all events.
   *
   * @return empty if the store has none, which is the default; its runners then divide the
   *     partitions with every runner of the same name
   */
  default Optional<UUID> identity(String projection) {
    return Optional.empty();
  }

  /**
   * Claims a partition with a token greater than any before, fencing the previous owner.
   *
   * @throws FencedException if the generation was retired
   */
  Checkpoint claimNext(ProjectionPartition partition);

  /**
   * Claims a partition with the given token: one from a lease, or one the caller already holds.
   *
   * @throws FencedException if the store has seen a greater token, or the generation was retired
   */
  Checkpoint claim(ProjectionPartition partition, long token);

  /**
   * Runs {@code work} and stores the commit in the same transaction.
   *
   * <p>The token and position are checked <em>before</em> the work runs and stay locked until the
   * transaction ends.
   *
   * @throws FencedException if the token or position does not match; the work did not run
   * @throws CheckpointStoreException if the store failed. A non-transient {@link
   *     java.sql.SQLException} after the work has run counts as a failure of the events
   * @throws Exception any exception from the work, unchanged. The transaction is rolled back, but
   *     {@linkplain TransactionalWork some of the work may remain}
   */
  void commit(CheckpointCommit commit, TransactionalWork<? super T> work) throws Exception;

  /** Returns a generation's checkpoints in partition order; empty if the generation is unknown. */
  List<Checkpoint> checkpoints(String projection, int generation);

  /**
   * Requests an action on a parked source. The runner that owns its partition performs it.
   *
   * @return whether the source is parked
   */
  boolean request(String projection, int generation, String source, ParkedAction action);

  /** Returns the generation that readers should use; empty if the projection is unknown. */
  OptionalInt liveGeneration(String projection);

  /**
   * Makes another generation live in one transaction. Fences the old generation's owners, waits
   * until the new generation reaches the old one's highest position, then runs {@code work} (for
   * example, to swap a view or rename tables). Readers of the live generation never see its state
   * go back in time.
   *
   * @param deadline how long to wait for the new generation
   * @throws ProjectionException if {@code from} is not live or {@code to} is unknown
   * @throws java.util.concurrent.TimeoutException if the new generation did not catch up in time;
   *     nothing has changed
   * @throws Exception any exception from the work, unchanged. The old generation stays live, but
   *     {@linkplain TransactionalWork some of the work may remain}
   */
  void switchOver(
      String projection, int from, int to, Duration deadline, TransactionalWork<? super T> work)
      throws Exception;

  /**
   * Deletes a generation with its checkpoints and parked sources.
   *
   * @throws ProjectionException if the generation is live
   */
  void forget(String projection, int generation);
}
