package io.varve.client.internal.projections.jdbc;

import io.varve.client.internal.projections.failures.HandlerFailure;
import io.varve.client.internal.projections.stores.Layout;
import io.varve.client.internal.projections.stores.StoreChecks;
import io.varve.client.internal.projections.time.Clock;
import io.varve.client.internal.projections.time.ConnectionWaits;
import io.varve.client.projections.Checkpoint;
import io.varve.client.projections.CheckpointCommit;
import io.varve.client.projections.CheckpointCommit.Change;
import io.varve.client.projections.CheckpointStoreException;
import io.varve.client.projections.JdbcCheckpointStore;
import io.varve.client.projections.ManagedTransactions;
import io.varve.client.projections.ParkedAction;
import io.varve.client.projections.ProjectionException;
import io.varve.client.projections.ProjectionPartition;
import io.varve.client.projections.TransactionalWork;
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

/** The implementation of {@link JdbcCheckpointStore}. */
public final class JdbcStore implements JdbcCheckpointStore {

  private final JdbcTransactions transactions;
  private final JdbcTables tables;

  /** In the store for a read model's logs, its name. They share its selection. */
  private final Optional<String> readModel;

  /** Whether every commit first locks that read model's row. */
  private final boolean isSerial;

  public JdbcStore(DataSource dataSource, Optional<ManagedTransactions> managed) {
    this.transactions = new JdbcTransactions(dataSource, managed);
    this.tables = new JdbcTables(transactions);
    this.readModel = Optional.empty();
    this.isSerial = false;
  }

  public JdbcStore(JdbcStore other, String readModel, boolean isSerial) {
    this.transactions = other.transactions;
    this.tables = other.tables;
    this.readModel = Optional.of(readModel);
    this.isSerial = isSerial;
  }

  @Override
  public JdbcStore createTables() {
    tables.create();
    return this;
  }

  public JdbcTransactions transactions() {
    return transactions;
  }

  public DataSource dataSource() {
    return transactions.dataSource();
  }

  public ConnectionWaits connectionWaits() {
    return transactions.waits;
  }

  /** Whether the table of leases exists, which runners of a prefix of logs share them through. */
  public boolean hasLeases() {
    tables.requireExactNames();
    return tables.hasLeases();
  }

  @Override
  public boolean transactional() {
    return true;
  }

  @Override
  public void open(
      String projection, int generation, int partitions, boolean shared, UUID logIdentity) {
    StoreChecks.requireName(projection);
    StoreChecks.requireGeneration(generation);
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

  @Override
  public void rebuildInPlace(
      String projection, int generation, TransactionalWork<? super Connection> empty)
      throws Exception {
    new JdbcReset(transactions, projection, generation, empty).unlessLive();
  }

  @Override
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
