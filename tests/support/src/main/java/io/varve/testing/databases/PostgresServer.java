package io.varve.testing.databases;

import io.varve.statemachine.snapshot.FileTrees;
import io.varve.testing.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** PostgreSQL. Without its programs, the test class fails. */
public final class PostgresServer extends DatabaseServer {
  private static final Path DEBIAN = Path.of("/usr/lib/postgresql");

  /** The server refuses to run as root. */
  private static final boolean ROOT = "root".equals(System.getProperty("user.name"));

  @Override
  void start() {
    if (ROOT) {
      Programs.run(List.of("chown", "postgres", directory.toString()));
    }
    run("initdb", "-D", "data", "-U", "varve", "-A", "trust", "-E", "UTF8", "--no-sync");
    serve();
  }

  private void serve() {
    run(
        "pg_ctl",
        "-D",
        "data",
        "-l",
        "log",
        "-o",
        "-p " + port + " -c listen_addresses=127.0.0.1 -k " + directory,
        "-w",
        "start");
  }

  @Override
  void stop() {
    run("pg_ctl", "-D", "data", "-m", "immediate", "-w", "stop");
  }

  @Override
  String url(String database) {
    return "jdbc:postgresql://127.0.0.1:"
        + port
        + "/"
        + (database.isEmpty() ? "postgres" : database)
        + "?user=varve";
  }

  /** Creates an empty database for programs in other languages, and returns its URI. */
  public String createDatabase(String name) {
    run("createdb", "-h", "127.0.0.1", "-p", "" + port, "-U", "varve", name);
    return url(name).substring("jdbc:".length());
  }

  /** Makes a replica that gets no later transaction. */
  public void replicate() {
    run(
        "pg_basebackup",
        "-h",
        "127.0.0.1",
        "-p",
        "" + port,
        "-U",
        "varve",
        "-c",
        "fast",
        "-N",
        "-D",
        "replica");
  }

  /** Kills the server, and starts the replica in its place. */
  public void failOver() throws IOException {
    stop();
    FileTrees.delete(directory.resolve("data"));
    Files.move(directory.resolve("replica"), directory.resolve("data"));
    serve();
  }

  private void run(String program, String... arguments) {
    List<String> command = new ArrayList<>(List.of("env", "--chdir=" + directory));
    if (ROOT) {
      command.addAll(List.of("setpriv", "--reuid=postgres", "--clear-groups", "--"));
    }
    // Debian keeps a server's programs off the PATH.
    command.add(
        Programs.find(
                program,
                FileTrees.children(DEBIAN).stream()
                    .map(version -> version.resolve("bin"))
                    .toArray(Path[]::new))
            .toString());
    command.addAll(List.of(arguments));
    Programs.run(command);
  }
}
