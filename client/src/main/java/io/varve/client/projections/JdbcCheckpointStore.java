package io.varve.client.projections;

import io.varve.client.projections.CheckpointCommit.Change;
import java.sql.Connection;
import java.sql.Savepoint;
import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
import java.util.UUID;
import javax.sql.DataSource;

/**
 * Keeps checkpoints in a relational database and hands every handler the {@link Connection} of the
 * transaction that stores its checkpoint: what the handler writes there and the checkpoint are
 * committed together, so that each event is applied exactly once. Thread-safe.
 *
 * <p>Fencing: the first statement of each transaction moves the checkpoint's row on condition that
 * it still has this owner's token and the position this owner left there. The row stays locked to
 * the end, so that nobody takes over in the middle; a zombie's statement finds no row, and its
 * transaction is rolled back before the handler was called.
 *
 * <p>Made for PostgreSQL and H2, with plain SQL that other databases understand; the isolation
 * level is READ COMMITTED. Statements of the store's own wait at most 10 s. Each partition that is
 * worked on takes one connection at a time, and only while something is committed. The connections
 * must compare text by its bytes or case-sensitively, since sources are told apart by them.
 */
public final class JdbcCheckpointStore implements CheckpointStore<Connection> {

  private final DataSource dataSource;
  private final JdbcTransactions transactions;
  private final boolean fencing;

  private JdbcCheckpointStore(DataSource dataSource, boolean fencing) {
    this.dataSource = dataSource;
    this.transactions = new JdbcTransactions(dataSource);
    this.fencing = fencing;
  }

  /**
   * A store in the database of this data source, whose tables exist ({@link #ddl()}, {@link
   * #createTables()}). Nothing is done yet.
   */
  public static JdbcCheckpointStore of(DataSource dataSource) {
    return new JdbcCheckpointStore(dataSource, true);
  }

  /** The same store with a bug, for the test that finds it: nobody asks who the owner is. */
  JdbcCheckpointStore withoutFencing() {
    return new JdbcCheckpointStore(dataSource, false);
  }

  /** The statements that make the tables, for migration tools; each may be repeated. */
  public static List<String> ddl() {
    return JdbcTables.DDL;
  }

  /** Makes the tables that are missing, and returns this. */
  public JdbcCheckpointStore createTables() {
    JdbcTables.create(transactions);
    return this;
  }

  @Override
  public boolean transactional() {
    return true;
  }

  @Override
  public void open(
      String projection, int generation, int partitions, boolean shared, UUID logIdentity) {
    ProjectionPartition.requireName(projection);
    ProjectionPartition.requireGeneration(generation);
    new JdbcRegistration(transactions)
        .open(projection, generation, partitions, shared, logIdentity);
  }

  @Override
  public Checkpoint claimNext(ProjectionPartition partition) {
    return transactions.run(connection -> JdbcCheckpoints.claimNext(connection, partition));
  }

  @Override
  public Checkpoint claim(ProjectionPartition partition, long token) {
    return transactions.run(connection -> JdbcCheckpoints.claim(connection, partition, token));
  }

  @Override
  public void commit(CheckpointCommit commit, TransactionalWork<? super Connection> work)
      throws Exception {
    try {
      transactions.runWithWork(
          connection -> {
            if (fencing) {
              JdbcCheckpoints.move(connection, commit);
            } else {
              JdbcCheckpoints.moveUnfenced(connection, commit);
            }
            lendWhole(connection, commit, work);
            for (Change change : commit.changes()) {
              JdbcParkedSources.store(connection, commit.partition(), change);
            }
            return true;
          });
    } catch (HandlerFailure failure) {
      refuseIfCommittedInPart(commit, failure);
      throw failure;
    }
  }

  /**
   * Runs the work, and checks that the transaction is still the one that moved the checkpoint.
   * After an error that the work has swallowed, PostgreSQL answers a commit with a rollback, and no
   * error.
   */
  private static void lendWhole(
      Connection connection, CheckpointCommit commit, TransactionalWork<? super Connection> work)
      throws Exception {
    // A checkpoint that does not move cannot show a rollback.
    Savepoint before =
        commit.toPosition() == commit.fromPosition() ? connection.setSavepoint() : null;
    if (JdbcTransactions.lend(connection, work)) {
      JdbcTransactions.requireWhole(JdbcCheckpoints.isMoved(connection, commit));
      if (before != null) {
        connection.releaseSavepoint(before);
      }
    }
  }

  /**
   * A handler that has committed behind the guard's back, as DDL does in many databases, has moved
   * the checkpoint past events that then failed. It is moved back: no event is left out.
   */
  private void refuseIfCommittedInPart(CheckpointCommit commit, HandlerFailure failure) {
    if (commit.toPosition() > commit.fromPosition()
        && !failure.isTransient()
        && transactions.run(connection -> JdbcCheckpoints.moveBack(connection, commit))) {
      throw new ProjectionException(
          "the handler of "
              + commit.partition()
              + " has committed the checkpoint's transaction itself, and then failed: events after position "
              + commit.fromPosition()
              + " may be applied in part. Remove the COMMIT or DDL from the handler, and rebuild",
          failure.getCause());
    }
  }

  @Override
  public List<Checkpoint> checkpoints(String projection, int generation) {
    return transactions.run(
        connection -> JdbcCheckpoints.readAll(connection, projection, generation));
  }

  @Override
  public boolean request(String projection, int generation, String source, ParkedAction action) {
    return transactions.run(
        connection ->
            JdbcParkedSources.request(connection, projection, generation, source, action));
  }

  @Override
  public OptionalInt liveGeneration(String projection) {
    return transactions.run(connection -> JdbcGenerations.live(connection, projection));
  }

  @Override
  public void switchOver(
      String projection,
      int from,
      int to,
      Duration deadline,
      TransactionalWork<? super Connection> work)
      throws Exception {
    long endNanos = System.nanoTime() + deadline.toNanos();
    transactions.runWithWork(
        connection -> {
          JdbcGenerations.switchOver(connection, projection, from, to, deadline, endNanos);
          if (JdbcTransactions.lend(connection, work)) {
            JdbcTransactions.requireWhole(
                JdbcGenerations.live(connection, projection).orElse(0) == to);
          }
          return true;
        });
  }

  @Override
  public void forget(String projection, int generation) {
    transactions.run(
        connection -> {
          JdbcGenerations.forget(connection, projection, generation);
          return true;
        });
  }
}
