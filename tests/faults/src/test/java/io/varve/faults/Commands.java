package io.varve.faults;

import io.varve.cli.Varve;
import io.varve.testing.Programs;
import io.varve.testing.processes.QuickJava;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/**
 * Runs {@code varve} commands as processes.
 *
 * @param heapMib the maximum heap of each process
 */
record Commands(int heapMib) {

  /** Runs a command that must succeed, and returns its output. */
  String run(Object... arguments) {
    List<String> command =
        QuickJava.command(
            List.of("-Xmx" + heapMib + "m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"));
    command.add(Varve.class.getName());
    Stream.of(arguments).map(String::valueOf).forEach(command::add);
    return Programs.run(command);
  }

  /** Runs a command with {@code --json}, and returns its final result. */
  JsonNode json(Object... arguments) throws IOException {
    String printed = run(Stream.concat(Stream.of(arguments), Stream.of("--json")).toArray());
    return new ObjectMapper().readTree(printed.substring(printed.lastIndexOf("{\"outcome\"")));
  }
}
