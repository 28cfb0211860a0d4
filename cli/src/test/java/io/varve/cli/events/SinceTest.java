package io.varve.cli.events;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.cli.SharedCluster;
import io.varve.testing.Eventually;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * {@code --since} on a log whose event N was recorded on January N, by the sources a, b, a, b, a.
 */
@Tag("integration")
@ExtendWith(SharedCluster.class)
class SinceTest {
  @TempDir Path directory;
  private final String log = "since-" + UUID.randomUUID();
  private final Cli cli;

  SinceTest(Cli cli) {
    this.cli = cli.with("VARVE_LOG", log);
  }

  @BeforeEach
  void createLog() {
    run("log create " + log);
    cli.input(
        IntStream.rangeClosed(1, 5)
            .mapToObj(day ->
                "{\"source\":\"%s\",\"type\":\"T%d\",\"recorded\":\"2020-01-0%dT00:00:00Z\"}\n"
                    .formatted(day % 2 == 0 ? "b" : "a", day, day))
            .collect(Collectors.joining()));
    run("import --as=days --keep-recorded");
  }

  @AfterEach
  void dropLog() {
    run("log drop --yes " + log);
  }

  private Cli.Result run(String command) {
    Cli.Result result = cli.run((command + " --json --deadline=60").split(" "));
    assertThat(result.exit()).as(result.toString()).isZero();
    return result;
  }

  private String positions(String command) {
    return run(command).json().stream()
        .map(event ->
            event.get("type").asString().equals("_varve/Missing")
                ? "gap"
                : event.get("position").asString())
        .collect(Collectors.joining(" "));
  }

  @ParameterizedTest
  @CsvSource({
    "read, 3 4 5",
    "read --source=a, 3 5",
    "read --from=2 --limit=2, 3 4",
    "read --from=4, 4 5",
    "read --backward, 5 4 3",
    "read --backward --from=4, 4 3",
    "read --backward --from=2, ''",
    "tail --limit=3, 3 4 5",
    "tail --source=b --limit=1, 4",
    "tail --from=4 --limit=1, 4",
    "export, 3 4 5",
    "export --from=4, 4 5"
  })
  void combinesWithOtherFlags(String command, String expected) {
    assertThat(positions(command + " --since=2020-01-03T01:00:00+01:00")).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "2020-01-03T00:00:00.000000001Z, 4 5 6",
    "2h, 6",
    "999999999d, 1 2 3 4 5 6",
    "9999-12-31T23:59:59-10:00, ''"
  })
  void acceptsTimesAndAges(String time, String expected) {
    run("append --source=a --type=T");

    assertThat(positions("read --since=" + time)).isEqualTo(expected);
    assertThat(positions("export --since=" + time)).isEqualTo(expected);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "7", "-2h", "2020-01-03T00:00:00"})
  void invalidTimeIsUsageError(String time) {
    Cli.Result result = cli.run("read", "--since=" + time);

    assertThat(result.exit()).isEqualTo(2);
    assertThat(result.err()).contains("--since", "nor a duration");
  }

  @ParameterizedTest
  @CsvSource({
    "read, gap 4 5, 4 5",
    "read --backward, 5 4 gap, 5 4",
    "read --source=a, gap 5, 5",
    "read --source=a --backward, 5 gap, 5",
    "read --prefix=a --backward, 5 gap, 5",
    "tail --limit=1, gap, 4",
    "export, gap 4 5, 4 5"
  })
  void reportsOnlyGapsThatReachTheTime(String command, String within, String after) {
    run("trim a --up-to-version=2 --yes");
    run("trim b --up-to-version=1 --yes");

    assertThat(positions(command + " --since=2020-01-03T00:00:00Z")).isEqualTo(within);
    assertThat(positions(command + " --since=2020-01-04T00:00:00Z")).isEqualTo(after);
  }

  @Test
  void tailWaitsForAFutureTime() throws Exception {
    Instant time = Instant.now().plusSeconds(2);
    Cli.Running tail = cli.start("tail", "--json", "--limit=1", "--since=" + time);

    Eventually.holds(() -> {
      run("append --source=a --type=T");
      return tail.result().isDone();
    });

    assertThat(tail.result().get().done()).isEqualTo(run("read --limit=1 --since=" + time).done());
  }

  @Test
  void resumedExportIgnoresSinceAndLeavesNoGap() throws IOException {
    Path file = directory.resolve("log.jsonl");
    run("export --append --since=2020-01-05T00:00:00Z " + file);
    run("append --source=a --type=T");

    run("export --append --since=2999-01-01T00:00:00Z " + file);

    assertThat(Files.readAllLines(file))
        .map(line -> Cli.json(line).get("position").asInt())
        .containsExactly(5, 6);
  }

  @Test
  void importRefusesAMovedWindowUnderTheSameName() {
    String earlier = run("export --since=2020-01-03T00:00:00Z").out();
    String later = run("export --since=2020-01-04T00:00:00Z").out();

    assertThat(cli.input(earlier).run("import", "--json", "--as=copy").done().get("events").asInt())
        .isEqualTo(3);
    assertThat(cli.input(later).run("import", "--json", "--as=copy").out())
        .contains("ORIGIN_DIVERGED");
  }
}
