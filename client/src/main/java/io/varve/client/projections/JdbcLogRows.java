package io.varve.client.projections;

import static io.varve.client.internal.JdbcStatements.query;
import static io.varve.client.internal.JdbcStatements.update;

import io.varve.client.internal.projections.selection.LogNames;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** The rows that a read model has for the logs of a prefix, in any generation. */
final class JdbcLogRows {
  private static final String OWN = " WHERE SUBSTR(projection, 1, ?) = ?";

  /** A log's projection. The selection is empty if none is stored. */
  record Registered(String projection, UUID log, String selection) {}

  private final String start;

  JdbcLogRows(String readModel) {
    this.start = LogNames.startOf(readModel);
  }

  List<Registered> read(Connection connection, int generation, boolean hasSelections)
      throws SQLException {
    return query(
        connection,
        row ->
            new Registered(row.getString(1), UUID.fromString(row.getString(2)), row.getString(3)),
        "SELECT projection, log_identity, %s FROM varve_generation%s AND generation = ?"
            .formatted(hasSelections ? "COALESCE(selection, '')" : "''", OWN),
        start.length(),
        start,
        generation);
  }

  /** Deletes all checkpoints, and makes a generation live for the present and future logs. */
  void reset(Connection connection, Optional<String> prefix, int generation) throws SQLException {
    if (prefix.isPresent()) {
      JdbcLogs.lockPrefix(connection, start + prefix.get() + "*");
    }
    // The prefixes first: their locks keep older runners from registering further logs.
    String makeLive = "UPDATE varve_projection SET live_generation = ?" + OWN;
    if (update(
            connection, makeLive + " AND projection LIKE '%*'", generation, start.length(), start)
        == 0) {
      return;
    }
    update(connection, makeLive, generation, start.length(), start);
    for (String table :
        List.of("varve_checkpoint", "varve_parked", "varve_generation", "varve_lease")) {
      update(connection, "DELETE FROM " + table + OWN, start.length(), start);
    }
  }
}
