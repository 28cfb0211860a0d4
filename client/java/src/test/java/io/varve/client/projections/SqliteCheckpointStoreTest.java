package io.varve.client.projections;

import java.nio.file.Path;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.sqlite.SQLiteDataSource;

@Tag("integration")
class SqliteCheckpointStoreTest extends JdbcStoreContract {
  @TempDir Path directory;

  @Override
  DataSource empty() throws Exception {
    SQLiteDataSource database = new SQLiteDataSource();
    database.setUrl("jdbc:sqlite:" + directory.resolve(UUID.randomUUID() + ".db"));
    return database;
  }

  @Override
  boolean ignoresCase() {
    return false;
  }
}
