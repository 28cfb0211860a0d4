package io.varve.client.internal.projections.jdbc;

import static io.varve.client.internal.JdbcStatements.query;
import static io.varve.client.internal.JdbcStatements.update;
import static io.varve.client.internal.projections.jdbc.JdbcTables.OF_SOURCE;

import io.varve.client.projections.CheckpointCommit.Change;
import io.varve.client.projections.CheckpointCommit.Extend;
import io.varve.client.projections.CheckpointCommit.Park;
import io.varve.client.projections.CheckpointCommit.Release;
import io.varve.client.projections.ParkedAction;
import io.varve.client.projections.ParkedSource;
import io.varve.client.projections.ProjectionPartition;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Accesses {@code varve_parked}, which holds the parked sources. */
final class JdbcParkedSources {

  static final String COLUMNS =
      "(projection, generation, source, partition_number, first_position, last_position, events, error, requested)";

  private JdbcParkedSources() {}

  static void store(Connection connection, ProjectionPartition partition, Change change)
      throws SQLException {
    if (change instanceof Park park) {
      park(connection, partition, park);
    } else if (change instanceof Extend extend) {
      update(
          connection,
          "UPDATE varve_parked SET last_position = ?, events = ?" + OF_SOURCE,
          extend.lastPosition(),
          extend.events(),
          partition.projection(),
          partition.generation(),
          extend.source());
    } else if (change instanceof Release release) {
      update(
          connection,
          "DELETE FROM varve_parked" + OF_SOURCE,
          partition.projection(),
          partition.generation(),
          release.source());
    }
  }

  private static void park(Connection connection, ProjectionPartition partition, Park park)
      throws SQLException {
    ParkedSource parked = park.parked();
    int updated =
        update(
            connection,
            "UPDATE varve_parked SET first_position = ?, last_position = ?, events = ?,"
                + " error = ?, requested = CASE WHEN requested = ? THEN ? ELSE requested END"
                + OF_SOURCE,
            parked.firstPosition(),
            parked.lastPosition(),
            parked.events(),
            text(parked.error()),
            park.acted().name(),
            parked.action().name(),
            partition.projection(),
            partition.generation(),
            parked.source());
    if (updated == 0) {
      update(
          connection,
          "INSERT INTO varve_parked " + COLUMNS + " VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)",
          partition.projection(),
          partition.generation(),
          parked.source(),
          partition.number(),
          parked.firstPosition(),
          parked.lastPosition(),
          parked.events(),
          text(parked.error()),
          parked.action().name());
    }
  }

  /** PostgreSQL cannot store NUL, which an exception message may contain. */
  private static String text(String error) {
    return error.replace('\0', ' ');
  }

  /** Records the requested action; returns false if the source is not parked. */
  static boolean request(
      Connection connection, String projection, int generation, String source, ParkedAction action)
      throws SQLException {
    return update(
            connection,
            "UPDATE varve_parked SET requested = ?" + OF_SOURCE,
            action.name(),
            projection,
            generation,
            source)
        > 0;
  }

  /** The parked sources that a WHERE clause selects, by partition and in order of source. */
  static Map<ProjectionPartition, List<ParkedSource>> read(
      Connection connection, String where, Object... values) throws SQLException {
    return query(
            connection,
            row -> Map.entry(JdbcCheckpoints.partition(row), parked(row)),
            "SELECT * FROM varve_parked" + where + " ORDER BY source",
            values)
        .stream()
        .collect(
            Collectors.groupingBy(
                Map.Entry::getKey, Collectors.mapping(Map.Entry::getValue, Collectors.toList())));
  }

  private static ParkedSource parked(ResultSet row) throws SQLException {
    return new ParkedSource(
        row.getString("source"),
        row.getInt("partition_number"),
        row.getLong("first_position"),
        row.getLong("last_position"),
        row.getLong("events"),
        row.getString("error"),
        ParkedAction.valueOf(row.getString("requested")));
  }
}
