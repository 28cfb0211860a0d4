package io.varve.client.projections;

import static io.varve.client.projections.JdbcStatements.prepare;
import static io.varve.client.projections.JdbcStatements.update;
import static io.varve.client.projections.JdbcTables.OF_GENERATION;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Accesses {@code varve_projection}, which holds each projection's live generation. */
final class JdbcGenerations {

  private static final long POLL_MILLIS = 10;

  private JdbcGenerations() {}

  /** The live generation; empty if the projection is not known. */
  static OptionalInt live(Connection connection, String projection) throws SQLException {
    return live(connection, projection, "");
  }

  /** Returns the live generation, or 0, and locks its row until the transaction ends. */
  private static int lockLive(Connection connection, String projection) throws SQLException {
    return live(connection, projection, " FOR UPDATE").orElse(0);
  }

  private static OptionalInt live(Connection connection, String projection, String lock)
      throws SQLException {
    try (PreparedStatement select =
            prepare(
                connection,
                "SELECT live_generation FROM varve_projection WHERE projection = ?" + lock,
                projection);
        ResultSet row = select.executeQuery()) {
      return row.next() ? OptionalInt.of(row.getInt(1)) : OptionalInt.empty();
    }
  }

  /**
   * Fences the old generation and makes the new one live once it has caught up.
   *
   * @param deadline the caller's timeout, for the error message
   * @param endNanos the {@code System.nanoTime()} at which the timeout expires
   */
  static void switchOver(
      Connection connection, String projection, int from, int to, Duration deadline, long endNanos)
      throws SQLException, InterruptedException, TimeoutException {
    int live = lockLive(connection, projection);
    StoreChecks.maySwitch(
        projection, from, to, live, JdbcCheckpoints.lowest(connection, projection, to) >= 0);
    JdbcCheckpoints.retire(connection, projection, from);
    long goal = JdbcCheckpoints.highest(connection, projection, from);
    long reached = JdbcCheckpoints.lowest(connection, projection, to);
    while (reached < goal) {
      if (System.nanoTime() - endNanos >= 0) {
        throw new TimeoutException(StoreChecks.tooSlow(projection, to, reached, goal, deadline));
      }
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      reached = JdbcCheckpoints.lowest(connection, projection, to);
    }
    update(
        connection,
        "UPDATE varve_projection SET live_generation = ? WHERE projection = ?",
        to,
        projection);
  }

  /** Deletes all rows of a generation; throws if it is live. */
  static void forget(Connection connection, String projection, int generation) throws SQLException {
    if (lockLive(connection, projection) == generation) {
      throw StoreChecks.live(projection, generation);
    }
    for (String table : List.of("varve_parked", "varve_checkpoint", "varve_generation")) {
      update(connection, "DELETE FROM " + table + OF_GENERATION, projection, generation);
    }
  }
}
