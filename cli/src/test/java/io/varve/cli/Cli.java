package io.varve.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.command.Console;
import io.varve.cli.command.Lifetime;
import io.varve.testing.Eventually;
import io.varve.testing.nodes.TestCluster;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Runs the command line in this process and captures its output. */
public final class Cli {
  static final Map<String, String> STEADY_ELECTIONS =
      Map.of(
          "VARVE_TUNING_ELECTION_TIMEOUT_MIN",
          TestCluster.STEADY.electionTimeoutMin().toMillis() + "ms",
          "VARVE_TUNING_ELECTION_TIMEOUT_MAX",
          TestCluster.STEADY.electionTimeoutMax().toMillis() + "ms");

  private static final JsonMapper JSON = new JsonMapper();
  private static final List<String> ALL_REACHABLE = List.of("true", "true", "true");

  private final Map<String, String> environment = new HashMap<>();
  private byte[] input = new byte[0];
  private boolean terminal;
  private String outputFailure = "";
  private final AtomicInteger failedWrites = new AtomicInteger();

  /** Sets an environment variable. */
  public Cli with(String name, String value) {
    environment.put(name, value);
    return this;
  }

  /** Returns an environment variable that was set earlier. */
  public String variable(String name) {
    return Objects.requireNonNull(environment.get(name), name);
  }

  /** Makes writes to standard output fail with this message. */
  public Cli unwritable(String why) {
    outputFailure = why;
    return this;
  }

  /** How many writes to an {@link #unwritable} output were attempted. */
  public int failedWrites() {
    return failedWrites.get();
  }

  /** Sets several environment variables. */
  public Cli with(Map<String, String> variables) {
    environment.putAll(variables);
    return this;
  }

  /** Gives the nodes that it runs the election timeouts of {@link TestCluster#STEADY}. */
  public Cli steady() {
    return with(STEADY_ELECTIONS);
  }

  /** Sets the content of standard input. */
  public Cli input(String text) {
    input = text.getBytes(StandardCharsets.UTF_8);
    return this;
  }

  /** Simulates an interactive terminal. */
  public Cli terminal() {
    terminal = true;
    return this;
  }

  /** Runs a command to completion. */
  public Result run(String... arguments) {
    Running running = new Running();
    return running.run(arguments);
  }

  /**
   * Waits until all three nodes are reachable and one leads, and returns the cluster's description.
   */
  public JsonNode wholeCluster() {
    AtomicReference<JsonNode> seen = new AtomicReference<>();
    Eventually.holds(() -> {
      JsonNode cluster = run("cluster", "describe", "--json").onlyJson();
      seen.set(cluster);
      return cluster.get("members").findValuesAsString("reachable").equals(ALL_REACHABLE)
          && cluster.get("members").findValuesAsString("role").contains("leader");
    });
    return seen.get();
  }

  /** Starts a long-running command in the background. */
  public Running start(String... arguments) {
    Running running = new Running();
    running.result = CompletableFuture.supplyAsync(() -> running.run(arguments), Cli::thread);
    return running;
  }

  private static void thread(Runnable task) {
    Thread thread = new Thread(task, "cli-under-test");
    thread.setDaemon(true);
    thread.start();
  }

  /** A command's exit code and output. */
  public record Result(int exit, String out, String err) {

    public List<String> lines() {
      return out.lines().toList();
    }

    /** Every line of standard output, as JSON. */
    public List<JsonNode> json() {
      return lines().stream().map(Cli::json).toList();
    }

    /** Asserts that the command succeeded, and returns {@link #onlyJson}. */
    public JsonNode done() {
      assertThat(exit).as(toString()).isZero();
      return onlyJson();
    }

    /** The only line of standard output, as JSON. */
    public JsonNode onlyJson() {
      if (lines().size() != 1) {
        throw new AssertionError("not one line: " + this);
      }
      return json().get(0);
    }
  }

  public static JsonNode json(String line) {
    return JSON.readTree(line);
  }

  /** A running command. */
  public final class Running implements Lifetime {
    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();
    private final CountDownLatch stopped = new CountDownLatch(1);
    private volatile Runnable stop = () -> {};
    private volatile boolean stopping;
    private CompletableFuture<Result> result = new CompletableFuture<>();

    private Result run(String... arguments) {
      Console console =
          Console.of(
              new ByteArrayInputStream(input),
              outputFailure.isEmpty() ? out : failing(),
              err,
              environment,
              terminal,
              this);
      int exit = Varve.run(console, arguments);
      return new Result(exit, out(), err());
    }

    private OutputStream failing() {
      return new OutputStream() {
        @Override
        public void write(int any) throws IOException {
          failedWrites.incrementAndGet();
          throw new IOException(outputFailure);
        }
      };
    }

    public String out() {
      return out.toString(StandardCharsets.UTF_8);
    }

    public String err() {
      return err.toString(StandardCharsets.UTF_8);
    }

    public CompletableFuture<Result> result() {
      return result;
    }

    /** Stops the command, as Ctrl-C does. */
    public void stop() {
      stopping = true;
      stop.run();
      stopped.countDown();
    }

    /** Registers the stop handler, and runs it at once if a stop was already requested. */
    @Override
    public void onStop(Runnable stop) {
      this.stop = stop;
      if (stopping) {
        stop.run();
      }
    }

    @Override
    public void awaitStop() throws InterruptedException {
      stopped.await();
    }
  }
}
