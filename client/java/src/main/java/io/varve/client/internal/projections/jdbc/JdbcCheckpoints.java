package io.varve.client.internal.projections.jdbc;

import static io.varve.client.internal.JdbcStatements.number;
import static io.varve.client.internal.JdbcStatements.query;
import static io.varve.client.internal.JdbcStatements.update;
import static io.varve.client.internal.projections.jdbc.JdbcTables.OF_PARTITION;

import io.varve.client.internal.projections.stores.StoreChecks;
import io.varve.client.internal.projections.stores.UnknownGenerationException;
import io.varve.client.projections.Checkpoint;
import io.varve.client.projections.CheckpointCommit;
import io.varve.client.projections.FencedException;
import io.varve.client.projections.ParkedSource;
import io.varve.client.projections.ProjectionPartition;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;

/**
 * Accesses {@code varve_checkpoint}, which holds each partition's owner token and position. A stale
 * token is rejected with {@link FencedException}.
 */
public final class JdbcCheckpoints {

  private JdbcCheckpoints() {}

  /** Makes the caller the owner, under the next token. */
  public static Checkpoint claimNext(Connection connection, ProjectionPartition partition)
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
            StoreChecks.RETIRED);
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
    if (moveIfAt(connection, commit, commit.fromPosition(), commit.toPosition()) != 1) {
      Checkpoint found = read(connection, commit.partition());
      throw StoreChecks.fenced(commit, found.token(), found.position());
    }
  }

  /** Whether the checkpoint is at the commit's target position. */
  static boolean isMoved(Connection connection, CheckpointCommit commit) throws SQLException {
    ProjectionPartition partition = commit.partition();
    return number(
            connection,
            "SELECT log_position FROM varve_checkpoint" + OF_PARTITION,
            partition.projection(),
            partition.generation(),
            partition.number())
        == commit.toPosition();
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

  private static Checkpoint read(Connection connection, ProjectionPartition partition)
      throws SQLException {
    return read(
            connection,
            OF_PARTITION,
            partition.projection(),
            partition.generation(),
            partition.number())
        .stream()
        .findFirst()
        .orElseThrow(() -> new UnknownGenerationException(partition.toString()));
  }

  /** Returns the checkpoints that a WHERE clause selects, in partition order. */
  public static List<Checkpoint> read(Connection connection, String where, Object... values)
      throws SQLException {
    List<Checkpoint> found =
        query(
            connection,
            row ->
                new Checkpoint(
                    partition(row),
                    row.getLong("owner_token"),
                    row.getLong("log_position"),
                    List.of()),
            "SELECT projection, generation, partition_number, owner_token, log_position FROM varve_checkpoint"
                + where
                + " ORDER BY partition_number",
            values);
    // Read these last, or an event parked between the two reads would appear applied.
    Map<ProjectionPartition, List<ParkedSource>> parked =
        JdbcParkedSources.read(connection, where, values);
    found.replaceAll(at ->
        new Checkpoint(
            at.partition(),
            at.token(),
            at.position(),
            parked.getOrDefault(at.partition(), List.of())));
    return found;
  }

  static ProjectionPartition partition(ResultSet row) throws SQLException {
    return new ProjectionPartition(
        row.getString("projection"), row.getInt("generation"), row.getInt("partition_number"));
  }
}
