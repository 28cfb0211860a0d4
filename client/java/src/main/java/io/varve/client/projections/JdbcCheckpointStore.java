package io.varve.client.projections;

import io.varve.client.internal.projections.failures.HandlerFailure;
import io.varve.client.internal.projections.time.Clock;
import io.varve.client.internal.projections.time.ConnectionWaits;
import io.varve.client.projections.CheckpointCommit.Change;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.function.UnaryOperator;
import javax.sql.DataSource;

/**
 * Keeps checkpoints in a relational database and passes each handler the {@link Connection} of the
 * checkpoint's transaction. The handler's writes commit with the checkpoint, so each event is
 * applied exactly once. Thread-safe.
 *
 * <p>Fencing: each transaction first updates the checkpoint row, on condition that it still holds
 * this owner's token and expected position. The row lock prevents a takeover until the transaction
 * ends. A stale owner's update matches no row, and its transaction is rolled back before the
 * handler is called.
 *
 * <p>Tested with PostgreSQL, MariaDB, SQLite and H2, at isolation level READ COMMITTED. The store's
 * own statements time out after 10 s. Each running partition uses one connection at a time, and
 * only during a transaction. Names are keys, so tables whose collation does not compare them
 * exactly are refused.
 *
 * <p>Where DDL commits implicitly (MySQL, MariaDB, H2), a switch-over's work runs on a second
 * connection, and commits just before the switch. If it fails, the old generation stays live, but
 * the DDL that has run is not undone: make the work repeatable.
 */
public final class JdbcCheckpointStore implements CheckpointStore<Connection> {

  private final JdbcTransactions transactions;
  private final JdbcTables tables;

  /** In the store for a read model's logs, its name. They share its selection. */
  private final Optional<String> readModel;

  /** Whether every commit first locks that read model's row. */
  private final boolean isSerial;

  private JdbcCheckpointStore(DataSource dataSource, Optional<ManagedTransactions> managed) {
    this.transactions = new JdbcTransactions(dataSource, managed);
    this.tables = new JdbcTables(transactions);
    this.readModel = Optional.empty();
    this.isSerial = false;
  }

  JdbcCheckpointStore(JdbcCheckpointStore other, String readModel, boolean isSerial) {
    this.transactions = other.transactions;
    this.tables = other.tables;
    this.readModel = Optional.of(readModel);
    this.isSerial = isSerial;
  }

  /**
   * Creates a store without connecting. The tables must exist before it is used; see {@link #ddl()}
   * and {@link #createTables()}.
   */
  public static JdbcCheckpointStore of(DataSource dataSource) {
    return new JdbcCheckpointStore(dataSource, Optional.empty());
  }

  /**
   * Like {@link #of(DataSource)}, but handlers and other work run in a framework's transactions.
   *
   * @param managed must take its connections from the same database
   */
  public static JdbcCheckpointStore of(DataSource dataSource, ManagedTransactions managed) {
    return new JdbcCheckpointStore(dataSource, Optional.of(managed));
  }

  /** Returns the idempotent statements that create the tables, for migration tools. */
  public static List<String> ddl() {
    return JdbcTables.DDL;
  }

  /** Creates any missing tables, corrects an inexact collation, and returns this store. */
  public JdbcCheckpointStore createTables() {
    tables.create();
    return this;
  }

  JdbcTransactions transactions() {
    return transactions;
  }

  DataSource dataSource() {
    return transactions.dataSource();
  }

  ConnectionWaits connectionWaits() {
    return transactions.waits;
  }

  /** The operations for a prefix of logs; empty if the table of their leases is missing. */
  Optional<JdbcLogs> logs() {
    tables.requireExactNames();
    return tables.hasLeases() ? Optional.of(new JdbcLogs(transactions)) : Optional.empty();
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
    tables.requireExactNames();
    transactions.runCreating(connection -> {
      JdbcRegistration.beginWriting(connection);
      new JdbcRegistration(projection, generation, new Layout(partitions, shared, logIdentity))
          .store(connection, generation);
      return true;
    });
  }

  @Override
  public boolean updateSelection(String projection, int generation, UnaryOperator<String> update) {
    return tables.ensureSelections()
        && transactions.run(connection -> {
          JdbcGenerations.updateSelection(
              connection, readModel.orElse(projection), generation, update);
          return true;
        });
  }

  @Override
  public Optional<UUID> identity(String projection) {
    return Optional.of(
        transactions.runCreating(connection -> {
          JdbcRegistration.beginWriting(connection);
          return JdbcGenerations.identity(connection, projection);
        }));
  }

  @Override
  public Checkpoint claimNext(ProjectionPartition partition) {
    return transactions.run(connection -> {
      // A runner keeps retrying a claim, whereas commits that keep timing out would end it.
      lockIfSerial(connection);
      return JdbcCheckpoints.claimNext(connection, partition);
    });
  }

  private void lockIfSerial(Connection connection) throws SQLException {
    if (isSerial) {
      JdbcGenerations.lock(connection, readModel.orElseThrow());
    }
  }

  @Override
  public Checkpoint claim(ProjectionPartition partition, long token) {
    return transactions.run(connection -> JdbcCheckpoints.claim(connection, partition, token));
  }

  @Override
  public void commit(CheckpointCommit commit, TransactionalWork<? super Connection> work)
      throws Exception {
    try {
      transactions.runWithWork(connection -> {
        lockIfSerial(connection);
        JdbcCheckpoints.move(connection, commit);
        lendAndVerify(connection, commit, work);
        for (Change change : commit.changes()) {
          JdbcParkedSources.store(connection, commit.partition(), change);
        }
        return true;
      });
    } catch (HandlerFailure failure) {
      try {
        failIfPartlyCommitted(commit, failure);
      } catch (CheckpointStoreException e) {
        e.addSuppressed(failure);
        throw e;
      }
      throw failure;
    }
  }

  /**
   * Runs the work and verifies that the checkpoint update has not been rolled back. If the work
   * swallows an SQL error, PostgreSQL silently turns the commit into a rollback.
   */
  private void lendAndVerify(
      Connection connection, CheckpointCommit commit, TransactionalWork<? super Connection> work)
      throws Exception {
    // An unchanged position cannot reveal a rollback, so use a savepoint.
    Savepoint before =
        commit.toPosition() == commit.fromPosition() ? connection.setSavepoint() : null;
    if (transactions.lend(connection, work)) {
      JdbcTransactions.requireNotRolledBack(JdbcCheckpoints.isMoved(connection, commit));
      if (before != null) {
        connection.releaseSavepoint(before);
      }
    }
  }

  /**
   * Detects a handler that committed despite the guard (DDL does so in many databases) and then
   * failed. Moves the checkpoint back so that no event is skipped, and throws.
   */
  private void failIfPartlyCommitted(CheckpointCommit commit, HandlerFailure failure) {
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
    return transactions.run(connection ->
        JdbcCheckpoints.read(connection, JdbcTables.OF_GENERATION, projection, generation));
  }

  @Override
  public boolean request(String projection, int generation, String source, ParkedAction action) {
    return transactions.run(connection ->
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
    new JdbcSwitchOver(transactions, to, deadline, Clock.SYSTEM)
        .run(
            connection -> {
              int live = JdbcGenerations.lockLive(connection, projection).orElse(0);
              boolean known =
                  !JdbcCheckpoints.read(connection, JdbcTables.OF_GENERATION, projection, to)
                      .isEmpty();
              StoreChecks.maySwitch(projection, from, to, live, known);
              return List.of(projection);
            },
            work);
  }

  /**
   * Makes a generation live with empty checkpoints, to rebuild a projection in the same tables.
   * Call it before starting that generation's runner; it does nothing if the generation is live.
   * The runners of older generations end. Readers see incomplete tables until the runner has caught
   * up, which {@link #switchOver} avoids. To keep the tables if events have expired, first call
   * {@link ProjectionRunner#checkReplay}.
   *
   * @param empty empties the generation's tables, in the same transaction
   * @throws ProjectionException if a newer generation is live
   * @throws Exception any exception from that work, unchanged; the checkpoints are then kept
   */
  public void rebuildInPlace(
      String projection, int generation, TransactionalWork<? super Connection> empty)
      throws Exception {
    new JdbcReset(transactions, projection, generation, empty).unlessLive();
  }

  /**
   * Like {@link #rebuildInPlace}, but also if the generation is live, as in development. Its next
   * runner may declare another filter, partitions or log. Runners that are still running start over
   * within five seconds.
   */
  public void reset(String projection, int generation, TransactionalWork<? super Connection> empty)
      throws Exception {
    new JdbcReset(transactions, projection, generation, empty).always();
  }

  @Override
  public void forget(String projection, int generation) {
    boolean hasLeases = tables.hasLeases();
    transactions.run(connection -> {
      JdbcGenerations.forget(connection, projection, generation, hasLeases);
      return true;
    });
  }
}
