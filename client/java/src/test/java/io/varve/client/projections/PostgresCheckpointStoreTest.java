package io.varve.client.projections;

import io.varve.testing.databases.PostgresServer;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("system")
class PostgresCheckpointStoreTest extends JdbcStoreContract {
  @RegisterExtension static final PostgresServer SERVER = new PostgresServer();

  @Override
  DataSource empty() throws Exception {
    return SERVER.database();
  }

  @Override
  boolean ignoresCase() {
    return false;
  }
}
