package io.varve.testing.databases;

import com.zaxxer.hikari.HikariDataSource;
import io.varve.statemachine.snapshot.FileTrees;
import io.varve.testing.Ports;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Runs a locally installed database server on loopback, for one test class. */
public abstract class DatabaseServer
    implements BeforeAllCallback, AfterEachCallback, AfterAllCallback {
  final int port = Ports.reserve();
  Path directory = Path.of("");

  private final List<HikariDataSource> pools = new ArrayList<>();
  private int databases;
  private boolean started;

  abstract void start() throws Exception;

  abstract void stop() throws Exception;

  /** The JDBC URL of a database; the empty name is the server's default. */
  abstract String url(String database);

  @Override
  public void beforeAll(ExtensionContext context) throws Exception {
    directory = Files.createTempDirectory("varve-database");
    start();
    started = true;
  }

  @Override
  public void afterEach(ExtensionContext context) {
    pools.forEach(HikariDataSource::close);
    pools.clear();
  }

  @Override
  public void afterAll(ExtensionContext context) throws Exception {
    if (started) {
      stop();
      FileTrees.delete(directory);
    }
  }

  /** Creates an empty database, and returns a pool that closes after the test. */
  public HikariDataSource database() throws SQLException {
    String name = "test" + ++databases;
    try (Connection connection = DriverManager.getConnection(url(""));
        Statement statement = connection.createStatement()) {
      statement.execute("CREATE DATABASE " + name);
    }
    HikariDataSource pool = pool(url(name));
    pools.add(pool);
    return pool;
  }

  /** Returns a pool that connects on first use. */
  public static HikariDataSource pool(String url) {
    HikariDataSource pool = new HikariDataSource();
    pool.setJdbcUrl(url);
    pool.setMinimumIdle(0);
    pool.setMaximumPoolSize(24);
    return pool;
  }
}
