package io.varve.faults;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.varve.cli.Varve;
import io.varve.testing.Programs;
import io.varve.testing.processes.QuickJava;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;

/**
 * Runs commands of {@code varve} as processes.
 *
 * @param heapMib the heap that each gets
 */
record Commands(int heapMib) {

  /** Runs one that must succeed, and returns what it printed. */
  String run(Object... arguments) {
    List<String> command =
        QuickJava.command(
            List.of("-Xmx" + heapMib + "m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"));
    command.add(Varve.class.getName());
    Stream.of(arguments).map(String::valueOf).forEach(command::add);
    return Programs.run(command);
  }

  /** The same with {@code --json}; returns the last line of that. */
  JsonNode json(Object... arguments) throws IOException {
    String printed = run(Stream.concat(Stream.of(arguments), Stream.of("--json")).toArray());
    return new ObjectMapper().readTree(printed.substring(printed.lastIndexOf("{\"outcome\"")));
  }
}
