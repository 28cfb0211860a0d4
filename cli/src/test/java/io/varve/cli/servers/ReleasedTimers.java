package io.varve.cli.servers;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.testing.Eventually;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/**
 * Checks the timers that {@link TimerFixture} has left under three prefixes: {@code snapshot/},
 * {@code raft-log/}, which nodes replay, and {@code expired/}, whose finished timers have expired.
 *
 * @param target the nodes that have opened or restored the data
 */
record ReleasedTimers(Path set, String target) {
  private static final List<String> PREFIXES = List.of("expired/", "snapshot/", "raft-log/");

  /** The nodes' clocks must be past the short timers, and before the distant ones. */
  void assertOverdueFiredOnce() throws IOException {
    List<String> distant =
        released("pending.jsonl").stream()
            .filter(timer -> Cli.json(timer).get("name").asString().equals("distant"))
            .toList();
    assertThat(distant).hasSize(2 * PREFIXES.size());
    Eventually.value(() -> run("timer", "list").lines(), distant::equals);

    List<String> history = released("read.jsonl");
    assertThat(String.join("\n", history))
        .contains("_varve/TimerCancelled", "_varve/TimerFired", "_varve/Erased", "_varve/Missing");
    assertThat(run("read").lines()).startsWith(history.toArray(String[]::new));
    assertFired("fired now", "pending soon");
  }

  /** The nodes' clocks must be past all timers, including the cancelled and erased ones. */
  void assertAllFiredOnce() {
    Eventually.value(() -> run("timer", "list"), list -> list.exit() == 0 && list.out().isEmpty());
    assertFired("fired now", "pending soon", "pending distant", "replaced distant");
  }

  /** Takes the {@code SOURCE KEY} of every event that has ever fired under each prefix. */
  private void assertFired(String... events) {
    assertThat(run("read").json())
        .filteredOn(event -> event.path("type").asString().equals("Due"))
        .map(ReleasedTimers::sourceAndKey)
        .containsExactlyInAnyOrderElementsOf(
            PREFIXES.stream().flatMap(prefix -> Stream.of(events).map(prefix::concat)).toList());
  }

  private static String sourceAndKey(JsonNode event) {
    return event.get("source").asString() + " " + event.get("key").asString();
  }

  private Cli.Result run(String... command) {
    return new Cli()
        .with("VARVE_TARGET", target)
        .with("VARVE_LOG", TimerFixture.LOG)
        .run(Stream.concat(Stream.of(command), Stream.of("--json")).toArray(String[]::new));
  }

  private List<String> released(String file) throws IOException {
    return Files.readAllLines(set.resolve(TimerFixture.LOG).resolve(file));
  }
}
