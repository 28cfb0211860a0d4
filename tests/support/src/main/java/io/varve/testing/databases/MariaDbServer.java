package io.varve.testing.databases;

import io.varve.testing.Eventually;
import io.varve.testing.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * MariaDB with its default collation, which ignores case. Without its programs, the test class
 * fails.
 */
public final class MariaDbServer extends DatabaseServer {
  private Optional<Process> server = Optional.empty();

  @Override
  void start() throws IOException {
    String data = "--datadir=" + directory.resolve("data");
    String user = "--user=" + System.getProperty("user.name");
    Programs.run(
        List.of(
            Programs.find("mariadb-install-db").toString(),
            "--no-defaults",
            data,
            user,
            "--auth-root-authentication-method=normal",
            "--skip-test-db"));
    Path log = directory.resolve("log");
    Process process =
        new ProcessBuilder(
                Programs.find("mariadbd").toString(),
                "--no-defaults",
                data,
                user,
                "--port=" + port,
                "--bind-address=127.0.0.1",
                "--socket=" + directory.resolve("socket"))
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    server = Optional.of(process);
    Eventually.holds(
        "MariaDB to start",
        () -> !process.isAlive() || Files.readString(log).contains("ready for connections"));
    if (!process.isAlive()) {
      throw new IOException(Files.readString(log));
    }
  }

  @Override
  void stop() throws InterruptedException {
    server.orElseThrow().destroyForcibly().waitFor();
  }

  @Override
  String url(String database) {
    return "jdbc:mariadb://127.0.0.1:" + port + "/" + database + "?user=root&sslMode=disable";
  }
}
