package io.varve.client.projections;

import static io.varve.client.projections.JdbcStatements.prepare;
import static io.varve.client.projections.JdbcStatements.update;
import static io.varve.client.projections.JdbcTables.OF_GENERATION;
import static io.varve.client.projections.JdbcTables.OF_SOURCE;

import io.varve.client.projections.CheckpointCommit.Change;
import io.varve.client.projections.CheckpointCommit.Extend;
import io.varve.client.projections.CheckpointCommit.Park;
import io.varve.client.projections.CheckpointCommit.Release;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Accesses {@code varve_parked}, which holds the parked sources. */
final class JdbcParkedSources {

  /** Partition number that selects all partitions. */
  static final int ALL_PARTITIONS = -1;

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
          "INSERT INTO varve_parked (projection, generation, source, partition_number,"
              + " first_position, last_position, events, error, requested)"
              + " VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)",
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

  /** The parked sources of a partition, or of {@link #ALL_PARTITIONS}, by partition. */
  static Map<Integer, List<ParkedSource>> read(
      Connection connection, String projection, int generation, int partition) throws SQLException {
    Map<Integer, List<ParkedSource>> found = new HashMap<>();
    try (PreparedStatement select =
            prepare(
                connection,
                "SELECT source, partition_number, first_position, last_position, events, error,"
                    + " requested FROM varve_parked"
                    + OF_GENERATION
                    + " AND (partition_number = ? OR ? < 0) ORDER BY source",
                projection,
                generation,
                partition,
                partition);
        ResultSet rows = select.executeQuery()) {
      while (rows.next()) {
        ParkedSource parked =
            new ParkedSource(
                rows.getString(1),
                rows.getInt(2),
                rows.getLong(3),
                rows.getLong(4),
                rows.getLong(5),
                rows.getString(6),
                ParkedAction.valueOf(rows.getString(7)));
        found.computeIfAbsent(parked.partition(), key -> new ArrayList<>()).add(parked);
      }
    }
    return found;
  }
}
