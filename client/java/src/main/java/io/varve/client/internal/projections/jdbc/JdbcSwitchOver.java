package io.varve.client.internal.projections.jdbc;

import static io.varve.client.internal.JdbcStatements.query;
import static io.varve.client.internal.JdbcStatements.update;
import static io.varve.client.internal.projections.jdbc.JdbcTables.inLists;

import io.varve.client.internal.projections.stores.StoreChecks;
import io.varve.client.internal.projections.time.Clock;
import io.varve.client.projections.CheckpointStore;
import io.varve.client.projections.TransactionalWork;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Makes a generation of one or more projections live: see {@link CheckpointStore#switchOver}. */
public final class JdbcSwitchOver {
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /** Positions from before a restore of the log set no goal. */
  private static final String PROGRESS =
      """
      SELECT p.projection,
        (SELECT MIN(c.log_position) FROM varve_checkpoint c WHERE c.projection = p.projection AND c.generation = ?),
        (SELECT MAX(c.log_position) FROM varve_checkpoint c WHERE c.projection = p.projection AND c.generation = p.live_generation
          AND NOT EXISTS (SELECT 1 FROM varve_generation a JOIN varve_generation b ON a.projection = b.projection
            WHERE a.projection = c.projection AND a.generation = c.generation AND b.generation = ? AND a.log_identity <> b.log_identity))
      FROM varve_projection p WHERE p.live_generation < ? AND p.projection\
      """;

  /** A projection whose new generation is not live yet. */
  record Pending(String projection, long reached, long goal) {}

  private final JdbcTransactions transactions;
  private final int to;
  private final Duration deadline;
  private final Clock clock;
  private final long endNanos;

  public JdbcSwitchOver(JdbcTransactions transactions, int to, Duration deadline, Clock clock) {
    this.transactions = transactions;
    this.to = to;
    this.deadline = deadline;
    this.clock = clock;
    this.endNanos = clock.nanoTime() + deadline.toNanos();
  }

  public static List<Pending> pending(Connection connection, List<String> projections, int to)
      throws SQLException {
    List<Pending> pending = new ArrayList<>();
    for (String names : inLists(projections)) {
      pending.addAll(
          query(
              connection,
              row -> new Pending(row.getString(1), row.getLong(2), row.getLong(3)),
              PROGRESS + names,
              to,
              to,
              to));
    }
    return pending;
  }

  /**
   * Switches over.
   *
   * @param lock excludes other switch-overs and returns the projections; none = nothing to do
   */
  public void run(
      JdbcTransactions.Transaction<List<String>> lock, TransactionalWork<? super Connection> work)
      throws Exception {
    while (!transactions.runWithWork(
        connection -> attempt(connection, lock.in(connection), work))) {
      clock.sleep(POLL_NANOS);
    }
  }

  private boolean attempt(
      Connection connection, List<String> projections, TransactionalWork<? super Connection> work)
      throws Exception {
    if (projections.isEmpty()) {
      return true;
    }
    // These row locks pause the old generation.
    for (String names : inLists(projections)) {
      update(
          connection,
          "UPDATE varve_checkpoint SET owner_token = ? WHERE generation < ? AND projection" + names,
          StoreChecks.RETIRED,
          to);
    }
    while (!hasCaughtUp(connection, projections)) {
      if (JdbcTables.isSqlite(connection)) {
        // The only write lock would pause the new generation too.
        connection.rollback();
        return false;
      }
      clock.sleep(POLL_NANOS);
    }
    for (String names : inLists(projections)) {
      update(
          connection,
          "UPDATE varve_projection SET live_generation = ? WHERE live_generation < ? AND projection"
              + names,
          to,
          to);
    }
    if (transactions.lendForDdl(connection, work)) {
      JdbcTransactions.requireNotRolledBack(pending(connection, projections, to).isEmpty());
    }
    return true;
  }

  private boolean hasCaughtUp(Connection connection, List<String> projections)
      throws SQLException, TimeoutException {
    Optional<Pending> behind =
        pending(connection, projections, to).stream()
            .filter(one -> one.reached < one.goal)
            .findFirst();
    if (behind.isPresent() && clock.nanoTime() - endNanos >= 0) {
      throw new TimeoutException(
          StoreChecks.tooSlow(
              behind.get().projection, to, behind.get().reached, behind.get().goal, deadline));
    }
    return behind.isEmpty();
  }
}
