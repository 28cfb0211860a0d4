package io.varve.testing.processes;

import io.varve.statemachine.snapshot.FileTrees;
import io.varve.testing.Eventually;
import io.varve.testing.Programs;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A node's operating system process, which a test can start, pause and kill. Not thread-safe,
 * except for {@link #alive}, {@link #pid} and the accessors.
 */
public final class NodeProcess {
  /** The exit code after SIGKILL: 128 + 9. */
  static final int KILLED = 137;

  /** Exit codes after SIGTERM: the node was closed, or had not started yet. */
  private static final List<Integer> STOPPED = List.of(0, 143);

  private static final Duration EXIT_LIMIT = Eventually.TIMEOUT;

  private final String id;
  private final Path home;
  private final List<String> command;
  private volatile List<String> installed;
  private final int clientPort;
  private final int peerPort;
  private final int adminPort;
  private final Map<String, String> environment;
  private Supplier<String> host = () -> "127.0.0.1";
  private volatile @Nullable Process process;
  private int starts;

  /**
   * Describes a node without starting it.
   *
   * @param home the directory for its data, configuration and logs
   * @param adminPort the port for metrics and readiness
   * @param environment variables to add to those inherited from this process
   */
  public NodeProcess(
      String id,
      Path home,
      List<String> command,
      int clientPort,
      int peerPort,
      int adminPort,
      Map<String, String> environment) {
    this.id = id;
    this.home = home;
    this.command = List.copyOf(command);
    this.installed = this.command;
    this.clientPort = clientPort;
    this.peerPort = peerPort;
    this.adminPort = adminPort;
    this.environment = Map.copyOf(environment);
  }

  public String id() {
    return id;
  }

  public int clientPort() {
    return clientPort;
  }

  /** Returns the node's current IP address. */
  String host() {
    return host.get();
  }

  /** For a node that does not listen on loopback. */
  void runsAt(Supplier<String> address) {
    host = address;
  }

  int peerPort() {
    return peerPort;
  }

  int adminPort() {
    return adminPort;
  }

  /** Returns the process's working directory. */
  public Path home() {
    return home;
  }

  public Path dataDirectory() {
    return home.resolve("data");
  }

  Path logFile() {
    return home.resolve("node.log");
  }

  /** Returns how many times the process was started. */
  public int starts() {
    return starts;
  }

  public boolean alive() {
    Process current = process;
    return current != null && current.isAlive();
  }

  public long pid() {
    return running().pid();
  }

  /** Sets the command for later starts, by applying {@code program} to the original command. */
  void install(UnaryOperator<List<String>> program) {
    installed = List.copyOf(program.apply(command));
  }

  /** Starts the process; does not wait until it serves. */
  public void start() {
    if (alive()) {
      throw new IllegalStateException(id + " runs already");
    }
    try {
      Files.createDirectories(home);
      starts++;
      Files.writeString(
          logFile(),
          startLine() + "\n",
          StandardCharsets.UTF_8,
          StandardOpenOption.CREATE,
          StandardOpenOption.APPEND);
      ProcessBuilder builder =
          new ProcessBuilder(installed)
              .directory(home.toFile())
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.appendTo(logFile().toFile()));
      builder.environment().putAll(environment);
      process = builder.start();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Sends SIGKILL, and asserts that the process died of it. */
  public void kill() {
    killTogether(List.of(this));
  }

  /** Like {@link #kill}, but signals all nodes before waiting for any. */
  public static void killTogether(List<NodeProcess> nodes) {
    for (NodeProcess node : nodes) {
      Process victim = node.running();
      if (!victim.isAlive()) {
        throw new AssertionError(
            node + " had exited by itself with " + victim.exitValue() + "\n" + node.logTail(80));
      }
    }
    nodes.forEach(node -> node.running().destroyForcibly());
    for (NodeProcess node : nodes) {
      int exit = node.awaitExit(node.running());
      if (exit != KILLED) {
        throw new AssertionError(node + " should have died of SIGKILL, but exited with " + exit);
      }
    }
  }

  /** Waits until the process ends by itself; returns its exit code. */
  public int exitCode() {
    return awaitExit(running());
  }

  /** The result of a SIGTERM. */
  public record Termination(int exitCode, Duration took) {}

  /** Sends SIGTERM, and waits for the process to exit. */
  public Termination terminate() {
    Process running = running();
    long began = System.nanoTime();
    // Process.destroy() would also close the pipe that NodeMain watches.
    running.toHandle().destroy();
    int exit = awaitExit(running);
    return new Termination(exit, Duration.ofNanos(System.nanoTime() - began));
  }

  /** Sends SIGTERM, and asserts a clean exit within {@code limit}. */
  public Termination stop(Duration limit) {
    Termination termination = terminate();
    if (!STOPPED.contains(termination.exitCode()) || termination.took().compareTo(limit) > 0) {
      throw new AssertionError(this + " should have stopped: " + termination + "\n" + logTail(80));
    }
    return termination;
  }

  /** Sends SIGSTOP, and waits until /proc shows the process as stopped. */
  public void pause() {
    signal("STOP");
    Eventually.holds(
        id + " to be paused (state T)",
        Duration.ofSeconds(5),
        () -> state().equals(Optional.of('T')),
        () -> state().toString());
  }

  /** Sends SIGCONT, and waits until /proc shows that the process has resumed. */
  public void resume() {
    signal("CONT");
    Eventually.holds(
        id + " to go on",
        Duration.ofSeconds(5),
        () -> state().filter(state -> state != 'T').isPresent(),
        () -> state().toString());
  }

  /** Returns the process state (R, S, D, Z, or T for stopped); empty if the process is gone. */
  public Optional<Character> state() {
    try {
      String stat = Files.readString(Path.of("/proc", String.valueOf(pid()), "stat"));
      // The second field is the command in parentheses, and may hold anything; the state follows.
      return Optional.of(stat.charAt(stat.lastIndexOf(')') + 2));
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  /** Deletes a stopped node's data directory, and asserts that it is gone. */
  public void wipe() {
    if (alive()) {
      throw new IllegalStateException(id + " is alive");
    }
    FileTrees.delete(dataDirectory());
    if (Files.exists(dataDirectory())) {
      throw new AssertionError(dataDirectory() + " is still there");
    }
  }

  /** Kills the process if it is alive; for cleanup. */
  public void destroy() {
    Process current = process;
    if (current != null && current.isAlive()) {
      current.destroyForcibly();
      awaitExit(current);
    }
  }

  /** Returns whether the node has logged {@code text} in any of its runs. */
  public boolean logContains(String text) {
    try (Stream<String> lines = Files.lines(logFile(), StandardCharsets.UTF_8)) {
      return lines.anyMatch(line -> line.contains(text));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns whether the node has logged {@code text} since its last start. */
  public boolean logContainsSinceStart(String text) {
    return logSinceStart().stream().anyMatch(line -> line.contains(text));
  }

  /** The lines that were logged since the process was last started. */
  public List<String> logSinceStart() {
    try {
      List<String> all = Files.readAllLines(logFile(), StandardCharsets.UTF_8);
      return all.subList(all.lastIndexOf(startLine()) + 1, all.size());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private String startLine() {
    return "=== start " + starts + " of " + id;
  }

  public String logTail(int lines) {
    try {
      List<String> all = new ArrayList<>(Files.readAllLines(logFile(), StandardCharsets.UTF_8));
      List<String> tail = all.subList(Math.max(0, all.size() - lines), all.size());
      return "--- " + logFile() + "\n" + String.join("\n", tail) + "\n";
    } catch (IOException e) {
      return "--- no log of " + id + ": " + e + "\n";
    }
  }

  @Override
  public String toString() {
    return id;
  }

  private void signal(String name) {
    // Use the shell builtin, because the kill binary may not be installed.
    Programs.run(List.of("/bin/sh", "-c", "kill -" + name + " " + pid()));
  }

  private int awaitExit(Process process) {
    try {
      if (!process.waitFor(EXIT_LIMIT.toMillis(), TimeUnit.MILLISECONDS)) {
        throw new AssertionError(id + " did not exit within " + EXIT_LIMIT + "\n" + logTail(80));
      }
      return process.exitValue();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("interrupted", e);
    }
  }

  private Process running() {
    Process current = process;
    if (current == null) {
      throw new IllegalStateException(id + " was never started");
    }
    return current;
  }
}
