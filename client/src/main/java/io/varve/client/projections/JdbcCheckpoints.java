package io.varve.client.projections;

import static io.varve.client.projections.JdbcStatements.prepare;
import static io.varve.client.projections.JdbcStatements.update;
import static io.varve.client.projections.JdbcTables.OF_GENERATION;
import static io.varve.client.projections.JdbcTables.OF_PARTITION;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Accesses {@code varve_checkpoint}, which holds each partition's owner token and position. A stale
 * token is rejected with {@link FencedException}.
 */
final class JdbcCheckpoints {

  private JdbcCheckpoints() {}

  /** Makes the caller the owner, under the next token. */
  static Checkpoint claimNext(Connection connection, ProjectionPartition partition)
      throws SQLException {
    int moved =
        update(
            connection,
            "UPDATE varve_checkpoint SET owner_token = owner_token + 1"
                + OF_PARTITION
                + " AND owner_token < ?",
            partition.projection(),
            partition.generation(),
            partition.number(),
            LocalProjection.RETIRED);
    Checkpoint found = read(connection, partition);
    if (moved == 0) {
      throw StoreChecks.retired(partition);
    }
    return found;
  }

  /** Makes the caller the owner under the given token, unless a greater one is stored. */
  static Checkpoint claim(Connection connection, ProjectionPartition partition, long token)
      throws SQLException {
    int moved =
        update(
            connection,
            "UPDATE varve_checkpoint SET owner_token = ?" + OF_PARTITION + " AND owner_token <= ?",
            token,
            partition.projection(),
            partition.generation(),
            partition.number(),
            token);
    Checkpoint found = read(connection, partition);
    if (moved == 0) {
      throw StoreChecks.fenced(partition, token, found.token());
    }
    return found;
  }

  /**
   * Advances a checkpoint if its token and position match the commit's. Must run first in a
   * transaction, because the row lock is what prevents a takeover.
   */
  static void move(Connection connection, CheckpointCommit commit) throws SQLException {
    requireMoved(
        connection,
        commit,
        moveIfAt(connection, commit, commit.fromPosition(), commit.toPosition()));
  }

  /** Whether the checkpoint is at the commit's target position. */
  static boolean isMoved(Connection connection, CheckpointCommit commit) throws SQLException {
    ProjectionPartition partition = commit.partition();
    try (PreparedStatement select =
            prepare(
                connection,
                "SELECT log_position FROM varve_checkpoint" + OF_PARTITION,
                partition.projection(),
                partition.generation(),
                partition.number());
        ResultSet row = select.executeQuery()) {
      return row.next() && row.getLong(1) == commit.toPosition();
    }
  }

  /** Reverts a premature commit's checkpoint update; returns false if it was not committed. */
  static boolean moveBack(Connection connection, CheckpointCommit commit) throws SQLException {
    return moveIfAt(connection, commit, commit.toPosition(), commit.fromPosition()) == 1;
  }

  private static int moveIfAt(Connection connection, CheckpointCommit commit, long from, long to)
      throws SQLException {
    ProjectionPartition partition = commit.partition();
    return update(
        connection,
        "UPDATE varve_checkpoint SET log_position = ?"
            + OF_PARTITION
            + " AND owner_token = ? AND log_position = ?",
        to,
        partition.projection(),
        partition.generation(),
        partition.number(),
        commit.token(),
        from);
  }

  /** Advances a checkpoint without checking its owner. */
  static void moveUnfenced(Connection connection, CheckpointCommit commit) throws SQLException {
    ProjectionPartition partition = commit.partition();
    int moved =
        update(
            connection,
            "UPDATE varve_checkpoint SET log_position = ?" + OF_PARTITION,
            commit.toPosition(),
            partition.projection(),
            partition.generation(),
            partition.number());
    requireMoved(connection, commit, moved);
  }

  private static void requireMoved(Connection connection, CheckpointCommit commit, int moved)
      throws SQLException {
    if (moved != 1) {
      Checkpoint found = read(connection, commit.partition());
      throw StoreChecks.fenced(commit, found.token(), found.position());
    }
  }

  /** Permanently fences all owners of a generation, and locks its rows. */
  static void retire(Connection connection, String projection, int generation) throws SQLException {
    update(
        connection,
        "UPDATE varve_checkpoint SET owner_token = ?" + OF_GENERATION,
        LocalProjection.RETIRED,
        projection,
        generation);
  }

  private static Checkpoint read(Connection connection, ProjectionPartition partition)
      throws SQLException {
    List<ParkedSource> parked =
        JdbcParkedSources.read(
                connection, partition.projection(), partition.generation(), partition.number())
            .getOrDefault(partition.number(), List.of());
    try (PreparedStatement select =
            prepare(
                connection,
                "SELECT owner_token, log_position FROM varve_checkpoint" + OF_PARTITION,
                partition.projection(),
                partition.generation(),
                partition.number());
        ResultSet row = select.executeQuery()) {
      if (!row.next()) {
        throw StoreChecks.unknown(partition.toString());
      }
      return new Checkpoint(partition, row.getLong(1), row.getLong(2), parked);
    }
  }

  /** Returns a generation's checkpoints in partition order. */
  static List<Checkpoint> readAll(Connection connection, String projection, int generation)
      throws SQLException {
    List<Checkpoint> found = new ArrayList<>();
    try (PreparedStatement select =
            prepare(
                connection,
                "SELECT partition_number, owner_token, log_position FROM varve_checkpoint"
                    + OF_GENERATION
                    + " ORDER BY partition_number",
                projection,
                generation);
        ResultSet rows = select.executeQuery()) {
      while (rows.next()) {
        found.add(
            new Checkpoint(
                new ProjectionPartition(projection, generation, rows.getInt(1)),
                rows.getLong(2),
                rows.getLong(3),
                List.of()));
      }
    }
    // Read these last, or an event parked between the two reads would appear applied.
    Map<Integer, List<ParkedSource>> parked =
        JdbcParkedSources.read(
            connection, projection, generation, JdbcParkedSources.ALL_PARTITIONS);
    found.replaceAll(
        at ->
            new Checkpoint(
                at.partition(),
                at.token(),
                at.position(),
                parked.getOrDefault(at.partition().number(), List.of())));
    return found;
  }

  /** The lowest position of a generation's partitions; −1 for an unknown generation. */
  static long lowest(Connection connection, String projection, int generation) throws SQLException {
    return extreme(connection, "MIN", projection, generation);
  }

  /** The highest position of a generation's partitions; −1 for an unknown generation. */
  static long highest(Connection connection, String projection, int generation)
      throws SQLException {
    return extreme(connection, "MAX", projection, generation);
  }

  private static long extreme(
      Connection connection, String which, String projection, int generation) throws SQLException {
    try (PreparedStatement select =
            prepare(
                connection,
                "SELECT COUNT(*), "
                    + which
                    + "(log_position) FROM varve_checkpoint"
                    + OF_GENERATION,
                projection,
                generation);
        ResultSet row = select.executeQuery()) {
      row.next();
      return row.getLong(1) == 0 ? -1 : row.getLong(2);
    }
  }
}
