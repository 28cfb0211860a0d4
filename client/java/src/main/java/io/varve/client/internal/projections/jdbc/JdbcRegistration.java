package io.varve.client.internal.projections.jdbc;

import static io.varve.client.internal.JdbcStatements.number;
import static io.varve.client.internal.JdbcStatements.query;
import static io.varve.client.internal.JdbcStatements.update;
import static io.varve.client.internal.projections.jdbc.JdbcTables.OF_GENERATION;
import static io.varve.client.internal.projections.jdbc.JdbcTables.OF_PARTITION;

import io.varve.client.internal.projections.stores.Layout;
import io.varve.client.internal.projections.stores.StoreChecks;
import io.varve.client.projections.CheckpointStore;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.OptionalInt;
import java.util.UUID;

/** A generation as a runner declares it: see {@link CheckpointStore#open}. */
public record JdbcRegistration(String projection, int generation, Layout layout) {
  /** SQLite waits for other writers only in a transaction that has not read yet. */
  public static void beginWriting(Connection connection) throws SQLException {
    if (JdbcTables.isSqlite(connection)) {
      update(connection, "DELETE FROM varve_projection WHERE 1 = 0");
    }
  }

  /**
   * Inserts the missing rows, and checks the others.
   *
   * @param firstLive the live generation if the projection is new
   */
  public void store(Connection connection, int firstLive) throws SQLException {
    OptionalInt live = JdbcGenerations.live(connection, projection);
    StoreChecks.notRetired(projection, generation, live.orElse(firstLive));
    if (live.isEmpty()) {
      JdbcGenerations.insert(connection, projection, firstLive);
    }
    List<Layout> known =
        query(
            connection,
            row -> new Layout(row.getInt(1), row.getBoolean(2), UUID.fromString(row.getString(3))),
            "SELECT partitions, shared, log_identity FROM varve_generation" + OF_GENERATION,
            projection,
            generation);
    if (known.isEmpty()) {
      // A rebuild in place may have deleted this generation's rows just now.
      StoreChecks.notRetired(
          projection,
          generation,
          JdbcGenerations.lockLive(connection, projection).orElse(firstLive));
      JdbcGenerations.insert(connection, projection, generation, layout);
    }
    known.forEach(stored -> stored.require(layout, projection, generation));
    for (int number = 0; number < layout.partitions(); number++) {
      if (number(
              connection,
              "SELECT 1 FROM varve_checkpoint" + OF_PARTITION,
              projection,
              generation,
              number)
          == 0) {
        update(
            connection,
            "INSERT INTO varve_checkpoint (projection, generation, partition_number, owner_token, log_position) VALUES (?, ?, ?, 0, 0)",
            projection,
            generation,
            number);
      }
    }
  }
}
