package io.varve.faults.projections;

import io.varve.client.RetryPolicy;
import io.varve.client.VarveClient;
import io.varve.client.projections.JdbcCheckpointStore;
import io.varve.client.projections.LogsRunner;
import io.varve.client.projections.Projection;
import io.varve.testing.databases.DatabaseServer;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import javax.sql.DataSource;

/** One instance of a service that projects all tenants. */
final class ShopInstance {
  static final String PREFIX = "tenant-";
  static final String POISON = "Poison";

  private ShopInstance() {}

  /** Arguments: the nodes, the JDBC URL and the generation. Runs until its input closes. */
  public static void main(String[] arguments) throws Exception {
    VarveClient client = VarveClient.builder().target(arguments[0]).build();
    var _ = start(client, DatabaseServer.pool(arguments[1]), Integer.parseInt(arguments[2]));
    System.in.readAllBytes();
    System.exit(0);
  }

  static LogsRunner<Connection> start(VarveClient client, DataSource database, int generation) {
    JdbcCheckpointStore store = JdbcCheckpointStore.of(database);
    String table = "line_" + generation;
    return LogsRunner.start(
        client,
        PREFIX,
        log ->
            Projection.builder("lines." + log, store)
                .generation(generation)
                .lease(Duration.ofSeconds(6))
                .retry(RetryPolicy.none())
                .handler((event, connection) -> {
                  if (event.type().equals(POISON)) {
                    throw new IllegalStateException("cannot apply it");
                  }
                  update(
                      connection,
                      "INSERT INTO " + table + " VALUES (?, ?, " + event.version() + ")",
                      log,
                      event.source());
                })
                .onErased((notice, connection) ->
                    update(
                        connection,
                        "DELETE FROM " + table + " WHERE log = ? AND source = ?",
                        log,
                        notice.source()))
                .build(),
        4);
  }

  private static void update(Connection connection, String sql, String log, String source)
      throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(sql)) {
      statement.setString(1, log);
      statement.setString(2, source);
      statement.executeUpdate();
    }
  }
}
