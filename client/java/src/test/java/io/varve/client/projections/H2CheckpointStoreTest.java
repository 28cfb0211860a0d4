package io.varve.client.projections;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import javax.sql.DataSource;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.AfterEach;

class H2CheckpointStoreTest extends JdbcStoreContract {
  private final List<Connection> keptOpen = new ArrayList<>();

  @AfterEach
  void close() throws SQLException {
    for (Connection connection : keptOpen) {
      connection.close();
    }
  }

  @Override
  DataSource empty() throws Exception {
    JdbcDataSource database = new JdbcDataSource();
    database.setURL("jdbc:h2:mem:" + UUID.randomUUID() + ";IGNORECASE=TRUE");
    keptOpen.add(database.getConnection());
    return database;
  }

  @Override
  boolean ignoresCase() {
    return true;
  }
}
