package io.varve.client.projections;

import static io.varve.client.projections.JdbcStatements.prepare;
import static io.varve.client.projections.JdbcStatements.update;
import static io.varve.client.projections.JdbcTables.OF_GENERATION;
import static io.varve.client.projections.JdbcTables.OF_PARTITION;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Inserts a generation's rows when it is first opened, and checks later opens against them. Safe
 * for concurrent runners.
 */
final class JdbcRegistration {

  private final JdbcTransactions transactions;

  JdbcRegistration(JdbcTransactions transactions) {
    this.transactions = transactions;
  }

  /** See {@link CheckpointStore#open}. */
  void open(String projection, int generation, int partitions, boolean shared, UUID logIdentity) {
    insertIfAbsent(
        "SELECT 1 FROM varve_projection WHERE projection = ?",
        List.of(projection),
        "INSERT INTO varve_projection (projection, live_generation) VALUES (?, ?)",
        List.of(projection, generation));
    int live =
        transactions.run(connection -> JdbcGenerations.live(connection, projection)).orElse(0);
    StoreChecks.notRetired(projection, generation, live);
    insertIfAbsent(
        "SELECT 1 FROM varve_generation" + OF_GENERATION,
        List.of(projection, generation),
        "INSERT INTO varve_generation"
            + " (projection, generation, partitions, shared, log_identity) VALUES (?, ?, ?, ?, ?)",
        List.of(projection, generation, partitions, shared, logIdentity.toString()));
    transactions.run(
        connection -> {
          requireSame(connection, projection, generation, partitions, shared, logIdentity);
          return true;
        });
    for (int number = 0; number < partitions; number++) {
      insertIfAbsent(
          "SELECT 1 FROM varve_checkpoint" + OF_PARTITION,
          List.of(projection, generation, number),
          "INSERT INTO varve_checkpoint"
              + " (projection, generation, partition_number, owner_token, log_position)"
              + " VALUES (?, ?, ?, 0, 0)",
          List.of(projection, generation, number));
    }
  }

  private static void requireSame(
      Connection connection,
      String projection,
      int generation,
      int partitions,
      boolean shared,
      UUID logIdentity)
      throws SQLException {
    try (PreparedStatement select =
            prepare(
                connection,
                "SELECT partitions, shared, log_identity FROM varve_generation" + OF_GENERATION,
                projection,
                generation);
        ResultSet row = select.executeQuery()) {
      if (!row.next()) {
        throw StoreChecks.unknown(projection + "/" + generation);
      }
      StoreChecks.same(
          projection,
          generation,
          row.getInt(1),
          row.getBoolean(2),
          UUID.fromString(row.getString(3)),
          partitions,
          shared,
          logIdentity);
    }
  }

  private void insertIfAbsent(String select, List<Object> key, String insert, List<Object> values) {
    boolean there =
        transactions.run(
            connection -> {
              try (PreparedStatement statement = prepare(connection, select, key.toArray());
                  ResultSet rows = statement.executeQuery()) {
                return rows.next();
              }
            });
    if (there) {
      return;
    }
    try {
      transactions.run(connection -> update(connection, insert, values.toArray()));
    } catch (CheckpointStoreException e) {
      if (!isIntegrityViolation(e.getCause())) {
        throw e;
      }
      // Another runner inserted the row first.
    }
  }

  private static boolean isIntegrityViolation(@Nullable Throwable cause) {
    return cause instanceof SQLException sql
        && sql.getSQLState() != null
        && sql.getSQLState().startsWith("23");
  }
}
