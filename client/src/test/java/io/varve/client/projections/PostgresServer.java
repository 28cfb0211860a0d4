package io.varve.client.projections;

import io.varve.statemachine.snapshot.FileTrees;
import io.varve.testing.Ports;
import io.varve.testing.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * A PostgreSQL server of this machine's own programs, on loopback, for one test class. Where {@code
 * initdb} and {@code pg_ctl} are not to be had, the class fails.
 */
final class PostgresServer implements BeforeAllCallback, AfterAllCallback {

  private static final long LIMIT_SECONDS = 60;

  private final AtomicInteger databases = new AtomicInteger();
  private Path directory = Path.of(".");
  private int port;
  private boolean started;

  @Override
  public void beforeAll(ExtensionContext context) throws Exception {
    Path initdb = program("initdb");
    Path control = program("pg_ctl");
    directory = Files.createTempDirectory("varve-postgres");
    if (isRoot()) {
      // The server refuses to run as root.
      run(List.of("chown", "postgres", directory.toString()));
    }
    run(
        asUser(
            List.of(
                initdb.toString(),
                "-D",
                directory.resolve("data").toString(),
                "-U",
                "varve",
                "-A",
                "trust",
                "-E",
                "UTF8",
                "--no-sync")));
    port = Ports.reserve();
    run(
        asUser(
            List.of(
                control.toString(),
                "-D",
                directory.resolve("data").toString(),
                "-l",
                directory.resolve("log").toString(),
                "-o",
                "-p " + port + " -c listen_addresses=127.0.0.1 -k " + directory,
                "-w",
                "start")));
    started = true;
  }

  @Override
  public void afterAll(ExtensionContext context) throws Exception {
    if (started) {
      run(
          asUser(
              List.of(
                  program("pg_ctl").toString(),
                  "-D",
                  directory.resolve("data").toString(),
                  "-m",
                  "immediate",
                  "-w",
                  "stop")));
      FileTrees.delete(directory);
    }
  }

  /** A new, empty database. */
  DataSource database() throws SQLException {
    String name = "test" + databases.incrementAndGet();
    try (Connection connection = dataSource("postgres").getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute("CREATE DATABASE " + name);
    }
    return dataSource(name);
  }

  private DataSource dataSource(String database) {
    PGSimpleDataSource source = new PGSimpleDataSource();
    source.setServerNames(new String[] {"127.0.0.1"});
    source.setPortNumbers(new int[] {port});
    source.setDatabaseName(database);
    source.setUser("varve");
    return source;
  }

  private static boolean isRoot() {
    return "root".equals(System.getProperty("user.name"));
  }

  private static List<String> asUser(List<String> command) {
    if (!isRoot()) {
      return command;
    }
    List<String> all =
        new ArrayList<>(List.of("setpriv", "--reuid=postgres", "--clear-groups", "--"));
    all.addAll(command);
    return all;
  }

  /** Debian keeps the programs of a server off the PATH. */
  private static Path program(String name) throws IOException {
    List<Path> places = new ArrayList<>();
    Path debian = Path.of("/usr/lib/postgresql");
    if (Files.isDirectory(debian)) {
      try (Stream<Path> versions = Files.list(debian)) {
        versions.map(version -> version.resolve("bin")).forEach(places::add);
      }
    }
    return Programs.find(name, places.toArray(Path[]::new));
  }

  private void run(List<String> command) throws IOException, InterruptedException {
    Path output = Files.createTempFile("varve-postgres", ".out");
    java.lang.Process process =
        new ProcessBuilder(command)
            .directory(Path.of("/tmp").toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    if (!process.waitFor(LIMIT_SECONDS, TimeUnit.SECONDS)) {
      process.destroyForcibly();
      throw new IOException(command + " took more than " + LIMIT_SECONDS + " s");
    }
    if (process.exitValue() != 0) {
      throw new IOException(command + " failed: " + Files.readString(output));
    }
    Files.delete(output);
  }
}
