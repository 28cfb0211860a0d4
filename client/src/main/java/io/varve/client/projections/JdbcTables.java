package io.varve.client.projections;

import java.sql.Statement;
import java.util.List;

/** The tables of {@link JdbcCheckpointStore}, and WHERE clauses for their keys. */
final class JdbcTables {

  static final List<String> DDL =
      List.of(
          """
          CREATE TABLE IF NOT EXISTS varve_projection (
            projection      VARCHAR(100) NOT NULL PRIMARY KEY,
            live_generation INTEGER      NOT NULL
          )""",
          """
          CREATE TABLE IF NOT EXISTS varve_generation (
            projection   VARCHAR(100) NOT NULL,
            generation   INTEGER      NOT NULL,
            partitions   INTEGER      NOT NULL,
            shared       BOOLEAN      NOT NULL,
            log_identity VARCHAR(36)  NOT NULL,
            PRIMARY KEY (projection, generation)
          )""",
          """
          CREATE TABLE IF NOT EXISTS varve_checkpoint (
            projection       VARCHAR(100) NOT NULL,
            generation       INTEGER      NOT NULL,
            partition_number INTEGER      NOT NULL,
            owner_token      BIGINT       NOT NULL,
            log_position     BIGINT       NOT NULL,
            PRIMARY KEY (projection, generation, partition_number)
          )""",
          """
          CREATE TABLE IF NOT EXISTS varve_parked (
            projection       VARCHAR(100)  NOT NULL,
            generation       INTEGER       NOT NULL,
            source           VARCHAR(512)  NOT NULL,
            partition_number INTEGER       NOT NULL,
            first_position   BIGINT        NOT NULL,
            last_position    BIGINT        NOT NULL,
            events           BIGINT        NOT NULL,
            error            VARCHAR(1000) NOT NULL,
            requested        VARCHAR(16)   NOT NULL,
            PRIMARY KEY (projection, generation, source)
          )""");

  static final String OF_GENERATION = " WHERE projection = ? AND generation = ?";

  /** Parameters: projection, generation, partition number. */
  static final String OF_PARTITION = OF_GENERATION + " AND partition_number = ?";

  /** Parameters: projection, generation, source. */
  static final String OF_SOURCE = OF_GENERATION + " AND source = ?";

  private JdbcTables() {}

  /** Creates any missing tables. */
  static void create(JdbcTransactions transactions) {
    for (String table : DDL) {
      try {
        transactions.run(
            connection -> {
              try (Statement statement = connection.createStatement()) {
                return statement.execute(table);
              }
            });
      } catch (CheckpointStoreException e) {
        // CREATE can fail if another process runs it concurrently. Check that the table exists.
        transactions.run(
            connection ->
                JdbcStatements.update(connection, "DELETE FROM " + name(table) + " WHERE 1 = 0"));
      }
    }
  }

  private static String name(String createTable) {
    return createTable.replaceAll("(?s)^.*?EXISTS (\\w+).*$", "$1");
  }
}
