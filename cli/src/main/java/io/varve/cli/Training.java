package io.varve.cli;

import io.varve.backup.BackupKeys;
import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.Lifetime;
import io.varve.cli.servers.NodeConfigOptions;
import io.varve.config.MemoryBudget;
import io.varve.demo.DemoCluster;
import io.varve.demo.DemoPorts;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine;

/**
 * The training run from which {@code varve prepare} builds the JVM's caches: a typical workload on
 * a loopback cluster.
 */
public final class Training {
  private static final List<String> COMMANDS =
      List.of(
          "--help",
          "append --source s --type T --data {} --expected-version none",
          "head",
          "read --json --limit 9",
          "read --source s",
          "source s",
          "latest s",
          "cluster describe");

  private final Console console;

  private Training(String target) {
    this.console =
        Console.of(
            InputStream.nullInputStream(),
            OutputStream.nullOutputStream(),
            System.err,
            Map.of("VARVE_TARGET", target),
            false,
            new Lifetime.OfProcess());
  }

  /**
   * Runs the training and exits, with 0 on success.
   *
   * @param args {@code commands TARGET} runs the usual commands. {@code servers DIRECTORY SECONDS
   *     JAVA…} starts the servers, runs each benchmark for SECONDS, then runs the commands in a JVM
   *     started with the remaining arguments.
   */
  @SuppressWarnings("CatchAndPrintStackTrace") // the launcher shows it
  public static void main(String[] args) {
    Varve.setUpProcess();
    try {
      if (args[0].equals("commands")) {
        COMMANDS.forEach(new Training(args[1])::run);
        // Loads the classes of encrypted backups.
        var _ = BackupKeys.generate();
      } else {
        servers(Path.of(args[1]), args[2], List.of(args).subList(3, args.length));
      }
    } catch (IOException | InterruptedException | RuntimeException e) {
      e.printStackTrace();
      System.exit(1);
    }
    System.exit(0);
  }

  private static void servers(Path directory, String seconds, List<String> java)
      throws IOException, InterruptedException {
    readConfiguration(directory);
    try (DemoCluster cluster =
        DemoCluster.start(
            directory.resolve("data"),
            Optional.empty(),
            DemoPorts::free,
            true,
            Duration.ofMillis(100),
            MemoryBudget.embedded())) {
      cluster.awaitReady(Duration.ofMinutes(5));

      String target = cluster.ports().clientAddresses();
      for (String load :
          List.of("append", "append --in-flight 2 --subscribers 1", "read", "subscribe")) {
        new Training(target).run("bench " + load + " --warmup 0 --seconds " + seconds);
      }
      List<String> commands = new ArrayList<>(java);
      commands.addAll(List.of(Training.class.getName(), "commands", target));
      if (new ProcessBuilder(commands).inheritIO().start().waitFor() != 0) {
        throw new IllegalStateException("the commands failed");
      }
    }
  }

  /** Exercises configuration parsing, which the demo's nodes skip. */
  private static void readConfiguration(Path directory) throws IOException {
    Path file = directory.resolve("node.yaml");
    Files.writeString(
        file, "members:\n  - {id: a, clientAddress: '127.0.0.1:1', peerAddress: '127.0.0.1:2'}\n");
    CommandLine.populateCommand(
            new NodeConfigOptions(), "--config=" + file, "--node-id=a", "--data=" + directory)
        .load(Map.of());
  }

  private void run(String command) {
    if (Varve.run(console, (command + " --deadline 60").split(" ", -1)) != ExitCode.DONE.code()) {
      throw new IllegalStateException("varve " + command + " failed");
    }
  }
}
