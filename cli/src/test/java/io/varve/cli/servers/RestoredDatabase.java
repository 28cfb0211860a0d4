package io.varve.cli.servers;

import java.io.IOException;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.UUID;
import org.h2.jdbcx.JdbcConnectionPool;
import org.h2.tools.RunScript;

/** An in-memory H2 database, loaded from a dump. */
record RestoredDatabase(JdbcConnectionPool pool) implements AutoCloseable {
  static RestoredDatabase from(Path dump) throws IOException, SQLException {
    JdbcConnectionPool pool = JdbcConnectionPool.create("jdbc:h2:mem:" + UUID.randomUUID(), "", "");
    try (Connection connection = pool.getConnection();
        Reader sql = Files.newBufferedReader(dump)) {
      RunScript.execute(connection, sql);
    }
    return new RestoredDatabase(pool);
  }

  @Override
  public void close() {
    pool.dispose();
  }
}
