package io.varve.client.projections;

import static io.varve.client.internal.JdbcStatements.update;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/** Deletes a projection's checkpoints, in one transaction with the work that empties its tables. */
record JdbcReset(
    JdbcTransactions transactions, String projection, TransactionalWork<? super Connection> empty) {
  JdbcReset {
    ProjectionPartition.requireName(projection);
  }

  /** See {@link JdbcCheckpointStore#rebuildInPlace}. */
  void raiseTo(int generation) throws Exception {
    try {
      transactions.runWithWork(connection -> raise(connection, generation));
    } catch (CheckpointStoreException e) {
      // Another instance may have been first to insert the projection's row.
      if (transactions.run(connection -> JdbcGenerations.live(connection, projection)).orElse(0)
          < generation) {
        throw e;
      }
    }
  }

  private boolean raise(Connection connection, int generation) throws Exception {
    if (JdbcGenerations.lockLive(connection, projection).isEmpty()) {
      JdbcGenerations.insert(connection, projection, generation);
    } else if (update(
            connection,
            "UPDATE varve_projection SET live_generation = ? WHERE projection = ? AND live_generation < ?",
            generation,
            projection,
            generation)
        == 0) {
      return false;
    }
    clear(connection, generation);
    return true;
  }

  /** See {@link JdbcCheckpointStore#reset}. */
  void forget() throws Exception {
    transactions.runWithWork(
        connection -> {
          update(connection, "DELETE FROM varve_projection WHERE projection = ?", projection);
          clear(connection, 0);
          return true;
        });
  }

  private void clear(Connection connection, int live) throws Exception {
    deleteGenerations(connection);
    if (transactions.lendForDdl(connection, empty)) {
      JdbcTransactions.requireNotRolledBack(
          JdbcGenerations.live(connection, projection).orElse(0) == live);
    }
  }

  /** The checkpoints go first, because their locks wait for the handlers that are running. */
  private void deleteGenerations(Connection connection) throws SQLException {
    for (String table : List.of("varve_checkpoint", "varve_parked", "varve_generation")) {
      update(
          connection,
          "DELETE FROM " + table + " WHERE projection = ? AND generation > 0",
          projection);
    }
  }
}
