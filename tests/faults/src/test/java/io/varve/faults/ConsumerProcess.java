package io.varve.faults;

import io.varve.client.AppendRequest;
import io.varve.client.Event;
import io.varve.client.NewEvent;
import io.varve.client.VarveClient;
import io.varve.client.groups.Delivered;
import io.varve.client.groups.GroupConsumer;
import io.varve.client.groups.Receipts;
import io.varve.testing.GroupChecker;
import io.varve.testing.GroupChecker.Item;
import io.varve.testing.processes.QuickJava;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A consumer of a group as a process that can be killed and started again. It reacts to each event
 * in another log, and prints a line for each fact that a {@link GroupChecker} needs.
 */
final class ConsumerProcess implements AutoCloseable {
  private final List<String> command;
  private final Path facts;
  private Process process;

  private ConsumerProcess(List<String> program, Path facts, List<String> arguments)
      throws IOException {
    this.command = new ArrayList<>(program);
    this.command.addAll(arguments);
    this.facts = facts;
    this.process = launch();
  }

  /** Starts a Java consumer. Arguments: the target, the group and the log for reactions. */
  static ConsumerProcess inJava(Path facts, List<String> arguments) throws IOException {
    List<String> program = QuickJava.command(List.of("-XX:TieredStopAtLevel=1", "-Xmx128m"));
    program.add(ConsumerProcess.class.getName());
    return new ConsumerProcess(program, facts, arguments);
  }

  /** Starts a TypeScript consumer from the built package, with the same arguments. */
  static ConsumerProcess inTypeScript(Path built, Path facts, List<String> arguments)
      throws IOException {
    String script = built.resolve("target/test/fault-consumer.js").toString();
    return new ConsumerProcess(List.of("node", script), facts, arguments);
  }

  private Process launch() throws IOException {
    return new ProcessBuilder(command)
        .redirectOutput(Redirect.appendTo(facts.toFile()))
        .redirectError(Redirect.appendTo(Path.of(facts + ".errors").toFile()))
        .start();
  }

  void killAndStart() throws IOException {
    close();
    process = launch();
  }

  /** Returns the number of confirmed acknowledgements, across restarts. */
  long confirmed() throws IOException {
    return Files.readAllLines(facts).stream().filter(line -> line.startsWith("confirmed ")).count();
  }

  /** Passes everything that the consumer printed, across restarts, to the checker. */
  void reportTo(GroupChecker checker) throws IOException {
    for (String line : Files.readAllLines(facts)) {
      String[] words = line.split(" ", -1);
      switch (words[0]) {
        case "delivered" -> checker.delivered(Long.parseLong(words[1]), item(words));
        case "handled" -> checker.handled(Long.parseLong(words[1]), item(words));
        case "confirmed" -> checker.confirmed(Long.parseLong(words[1]));
        default -> {} // The client's own warnings.
      }
    }
  }

  /** The start or end of a handler, on the machine's monotonic clock. */
  record Edge(String source, long micros, boolean starts) {}

  List<Edge> edges() throws IOException {
    return Files.readAllLines(facts).stream()
        .filter(line -> line.startsWith("started ") || line.startsWith("ended "))
        .map(line -> line.split(" ", -1))
        .map(words -> new Edge(words[1], Long.parseLong(words[2]), words[0].equals("started")))
        .toList();
  }

  private static Item item(String[] words) {
    return new Item(words[2], Long.parseLong(words[3]));
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }

  /** Consumes until standard input ends. */
  @SuppressWarnings("try") // The consumer works while its block runs.
  public static void main(String[] arguments) throws IOException {
    try (VarveClient client = VarveClient.builder().target(arguments[0]).build()) {
      GroupConsumer.Builder consumer =
          GroupConsumer.builder(client, arguments[1])
              .concurrency(4)
              .batchEvents(3)
              .otherwise(delivered -> {
                String source = delivered.event().source();
                System.out.println("started " + source + " " + System.nanoTime() / 1_000);
                try {
                  react(delivered, client.log(arguments[2]));
                } finally {
                  System.out.println("ended " + source + " " + System.nanoTime() / 1_000);
                }
              });
      Receipts.onConfirmed(consumer, number -> System.out.println("confirmed " + number));
      try (GroupConsumer _ = consumer.start()) {
        System.in.transferTo(OutputStream.nullOutputStream());
      }
    }
  }

  private static void react(Delivered delivered, VarveClient log) throws InterruptedException {
    Event event = delivered.event();
    String fact = delivered.delivery().number() + " " + event.source() + " " + event.version();
    System.out.println("delivered " + fact);
    if (event.type().equals("Slow")) {
      Thread.sleep(1_500);
    }
    NewEvent reaction =
        NewEvent.builder(event.source(), "Reacted")
            .data("{\"version\":" + event.version() + "}")
            .build();
    delivered.append(log, AppendRequest.of(List.of(reaction), List.of()));
    System.out.println("handled " + fact);
  }
}
