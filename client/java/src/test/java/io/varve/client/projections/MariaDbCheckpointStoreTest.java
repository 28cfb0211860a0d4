package io.varve.client.projections;

import io.varve.testing.databases.MariaDbServer;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("system")
class MariaDbCheckpointStoreTest extends JdbcStoreContract {
  @RegisterExtension static final MariaDbServer SERVER = new MariaDbServer();

  @Override
  DataSource empty() throws Exception {
    return SERVER.database();
  }

  @Override
  boolean ignoresCase() {
    return true;
  }
}
