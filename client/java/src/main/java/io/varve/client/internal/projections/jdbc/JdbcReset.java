package io.varve.client.internal.projections.jdbc;

import static io.varve.client.internal.JdbcStatements.update;

import io.varve.client.internal.projections.stores.StoreChecks;
import io.varve.client.projections.CheckpointStoreException;
import io.varve.client.projections.JdbcCheckpointStore;
import io.varve.client.projections.TransactionalWork;
import java.sql.Connection;
import java.util.OptionalInt;

/** Makes a generation live without checkpoints, in one transaction with emptying its tables. */
public record JdbcReset(
    JdbcTransactions transactions,
    String projection,
    int generation,
    TransactionalWork<? super Connection> empty) {
  public JdbcReset {
    StoreChecks.requireName(projection);
    StoreChecks.requireGeneration(generation);
  }

  /** See {@link JdbcCheckpointStore#rebuildInPlace}. */
  void unlessLive() throws Exception {
    try {
      transactions.runWithWork(connection -> reset(connection, false));
    } catch (CheckpointStoreException e) {
      // Another instance may have been first to insert the projection's row.
      if (transactions.run(connection -> JdbcGenerations.live(connection, projection)).orElse(0)
          < generation) {
        throw e;
      }
    }
  }

  /** See {@link JdbcCheckpointStore#reset}. */
  void always() throws Exception {
    transactions.runWithWork(connection -> reset(connection, true));
  }

  public boolean reset(Connection connection, boolean evenIfLive) throws Exception {
    OptionalInt live = JdbcGenerations.lockLive(connection, projection);
    StoreChecks.notRetired(projection, generation, live.orElse(0));
    if (live.isEmpty()) {
      JdbcGenerations.insert(connection, projection, generation);
    } else if (live.getAsInt() < generation || evenIfLive) {
      update(
          connection,
          "UPDATE varve_projection SET live_generation = ? WHERE projection = ?",
          generation,
          projection);
    } else {
      return false;
    }
    // A later generation keeps its checkpoints, since its tables are not emptied.
    JdbcGenerations.delete(connection, projection, 1, generation);
    if (transactions.lendForDdl(connection, empty)) {
      JdbcTransactions.requireNotRolledBack(
          JdbcGenerations.live(connection, projection).orElse(0) == generation
              && JdbcCheckpoints.read(connection, JdbcTables.OF_GENERATION, projection, generation)
                  .isEmpty());
    }
    return true;
  }
}
