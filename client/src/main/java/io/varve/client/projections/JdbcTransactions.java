package io.varve.client.projections;

import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;

/**
 * Transactions of {@link JdbcCheckpointStore}, at READ COMMITTED: what runs in one is committed
 * when it returns and rolled back when it throws. A failure of the database is a {@link
 * CheckpointStoreException}; what an application's work throws comes through unchanged.
 * Thread-safe.
 */
final class JdbcTransactions {

  /** What is done in a transaction. */
  interface Transaction<R> {
    R in(Connection connection) throws Exception;
  }

  /** Carries what the work threw past everything that looks for failures of the store's own. */
  private static final class WorkFailed extends Exception {
    private static final long serialVersionUID = 1L;

    WorkFailed(Exception cause) {
      super(cause);
    }
  }

  private final DataSource dataSource;

  JdbcTransactions(DataSource dataSource) {
    this.dataSource = dataSource;
  }

  /** Runs a transaction of the store's own: only the store's exceptions leave it. */
  <R> R run(Transaction<R> transaction) {
    try {
      return inTransaction(transaction);
    } catch (RuntimeException e) {
      throw e;
    } catch (Exception e) {
      throw failed(e);
    }
  }

  /** Runs a transaction that calls {@link #lend}; what that work threw leaves it unchanged. */
  void runWithWork(Transaction<Boolean> transaction) throws Exception {
    try {
      boolean unused = inTransaction(transaction);
    } catch (WorkFailed e) {
      throw e.getCause() instanceof Exception cause ? cause : e;
    }
  }

  /**
   * Lends the transaction's connection to an application's work, which cannot end it.
   *
   * @return whether the work has used it
   */
  static boolean lend(Connection connection, TransactionalWork<? super Connection> work)
      throws Exception {
    try {
      return GuardedConnection.lend(connection, work::run);
    } catch (Exception e) {
      throw new WorkFailed(e);
    }
  }

  /** Fails unless what the transaction did before the application's work is still there. */
  static void requireWhole(boolean stillThere) throws SQLException {
    if (!stillThere) {
      throw new SQLException(
          "the transaction was rolled back while the application's code had it: by a ROLLBACK, or by an error that it did not pass on",
          "25000");
    }
  }

  private <R> R inTransaction(Transaction<R> transaction) throws Exception {
    Connection connection;
    boolean autoCommit;
    int isolation;
    try {
      connection = dataSource.getConnection();
    } catch (SQLException e) {
      throw failed(e);
    }
    try (connection) {
      try {
        autoCommit = connection.getAutoCommit();
        isolation = connection.getTransactionIsolation();
        connection.setAutoCommit(false);
        if (isolation != Connection.TRANSACTION_READ_COMMITTED) {
          connection.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
        }
      } catch (SQLException e) {
        throw failed(e);
      }
      R result;
      try {
        result = transaction.in(connection);
      } catch (Exception | Error e) {
        rollBack(connection, e);
        restore(connection, autoCommit, isolation);
        throw e;
      }
      try {
        connection.commit();
      } catch (SQLException e) {
        // It may have happened or not: the next claim reads what is true.
        rollBack(connection, e);
        throw failed(e);
      }
      restore(connection, autoCommit, isolation);
      return result;
    } catch (SQLException e) {
      throw failed(e);
    }
  }

  private static CheckpointStoreException failed(Exception e) {
    return new CheckpointStoreException("the checkpoint database failed: " + e, e);
  }

  private static void rollBack(Connection connection, Throwable why) {
    try {
      connection.rollback();
    } catch (SQLException e) {
      why.addSuppressed(e);
    }
  }

  /** Pools hand connections on: they get them back as they were. */
  private static void restore(Connection connection, boolean autoCommit, int isolation) {
    try {
      if (isolation != Connection.TRANSACTION_READ_COMMITTED) {
        connection.setTransactionIsolation(isolation);
      }
      connection.setAutoCommit(autoCommit);
    } catch (SQLException e) {
      // A connection that cannot be given back whole is broken; its pool finds out.
    }
  }
}
