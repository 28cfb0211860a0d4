package io.varve.cli.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.cli.SharedCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Versions and deletions in other stores' exports. */
@ExtendWith(SharedCluster.class)
class ForeignStreamsTest {
  @TempDir Path directory;

  private static String kurrent(String stream, long revision, String type, String data) {
    return "{\"event\":{\"streamId\":\"%s\",\"id\":\"%1$s%d\",\"revision\":\"%2$d\",\"type\":\"%s\",\"data\":%s}}\n"
        .formatted(stream, revision, type, data);
  }

  private Cli.Result fromFile(String text, String flags) throws IOException {
    Path file = Files.writeString(directory.resolve("export"), text);
    return new Cli().run(("import --dry-run " + file + " " + flags).strip().split(" "));
  }

  private static Cli.Result fromPipe(String text, String flags) {
    Cli cli = new Cli();
    cli.input(text);
    return cli.run(("import --dry-run " + flags).strip().split(" "));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {"streamId":"%s","eventType":"T","eventNumber":%d,"data":{}} | --void-invalid
          {"topic":"%s","partition":0,"offset":%d,"payload":"x"}       | --type T
          {"source":"%s","type":"T","n":%d}                            | --source-version n
          %s,T,%d | --columns source,type,n --source-version n
          """)
  void versionsMustRiseWithinEachStream(String form, String flags) throws IOException {
    Map<List<Integer>, Integer> exits =
        Map.of(List.of(0, 1, 5), 0, List.of(2, 1, 0), 1, List.of(0, 1, 1), 1);
    for (var versions : exits.entrySet()) {
      StringBuilder text = new StringBuilder();
      versions
          .getKey()
          .forEach(n ->
              List.of("a", "b")
                  .forEach(stream -> text.append(form.formatted(stream, n)).append('\n')));

      for (Cli.Result result :
          List.of(fromFile(text.toString(), flags), fromPipe(text.toString(), flags))) {
        assertThat(result.exit()).as("%s: %s", versions, result).isEqualTo(versions.getValue());
        assertThat(result.err().contains("oldest first")).isEqualTo(result.exit() != 0);
      }
    }
  }

  @Test
  void deletedEventsStayDeleted() throws IOException {
    StringBuilder all = new StringBuilder(kurrent("$$last", 0, "$metadata", "{\"$maxCount\":1}"));
    for (int revision = 0; revision < 2; revision++) {
      for (String stream : List.of("hard", "soft", "cut", "last", "undone")) {
        all.append(kurrent(stream, revision, "T", "{}"));
      }
    }
    all.append(kurrent("hard", Long.MAX_VALUE, "$streamDeleted", "{}"))
        .append(kurrent("$$soft", 0, "$metadata", "{\"$tb\":9223372036854776000}"))
        .append(kurrent("soft", 2, "T", "{}"))
        .append(kurrent("$$absent", 0, "$metadata", "{\"$tb\":1}"))
        .append(kurrent("$$cut", 0, "$metadata", "{\"$tb\":1}"))
        .append(kurrent("$$undone", 0, "$metadata", "{\"$tb\":2}"))
        .append(kurrent("$$undone", 1, "$metadata", "{\"$maxAge\":60}"));

    Cli.Result result = fromFile(all.toString(), "--json");

    assertThat(result.lines())
        .map(line -> Cli.json(line).path("id").asString())
        .containsExactly("undone0", "cut1", "last1", "undone1", "soft2", "");
    assertThat(result.err())
        .contains("Skipped 6 events", "'undone' have a $maxAge", "'absent' without having");
    assertThat(fromPipe(all.toString(), "").err())
        .contains("line 1: this deletes events of 'last'");
  }

  @Test
  void binaryStreamMetadataIsRefused() throws IOException {
    String buffer = "{\"type\":\"Buffer\",\"data\":[123,125]},\"isJson\":false";

    assertThat(fromFile(events("b", 0) + kurrent("$$b", 0, "$metadata", buffer), "").err())
        .contains("the metadata of 'b' is unreadable");
  }

  private static String events(String stream, int... revisions) {
    return IntStream.of(revisions)
        .mapToObj(revision -> kurrent(stream, revision, "T", "{}"))
        .collect(Collectors.joining());
  }

  private Cli.Result importFile(Cli cli, String text, String name) throws IOException {
    Path file = Files.writeString(directory.resolve("export"), text);
    return cli.run("import", file.toString(), "--as", name);
  }

  private static List<String> storedIds(Cli cli, String source) {
    return cli.run("read", "--json", "--source", source).lines().stream()
        .map(line -> Cli.json(line).path("id").asString())
        .toList();
  }

  @Test
  void exportThatOverlapsAnImportedOneIsRefused(Cli cli) throws IOException {
    assertThat(importFile(cli, events("o", 2, 3), "overlap").exit()).isZero();

    assertThat(importFile(cli, events("o", 3, 4), "later").err())
        .contains("line 1: this event is already in the log");
    assertThat(importFile(cli, events("o", 1, 2), "earlier").err())
        .contains("line 2: this event is already in the log");
    assertThat(importFile(cli, events("o", 2, 3, 4), "overlap").exit()).isZero();
    assertThat(importFile(cli, events("o", 5), "adjacent").exit()).isZero();
    assertThat(storedIds(cli, "o")).containsExactly("o2", "o3", "o4", "o5");
  }

  @Test
  void grownExportCannotDeleteImportedEvents(Cli cli) throws IOException {
    String first =
        events("g", 0, 1) + events("h", 0, 1) + kurrent("$$h", 0, "$metadata", "{\"$tb\":1}");
    assertThat(importFile(cli, first, "grown").exit()).isZero();
    String second = first + events("g", 2);
    assertThat(importFile(cli, second, "grown").exit()).isZero();

    Cli.Result result =
        importFile(cli, second + kurrent("$$g", 0, "$metadata", "{\"$tb\":1}"), "grown");

    assertThat(result.exit()).isEqualTo(1);
    assertThat(result.err()).contains("deletes or changes events that were already imported");
    assertThat(storedIds(cli, "g")).containsExactly("g0", "g1", "g2");
    assertThat(storedIds(cli, "h")).containsExactly("h1");
  }

  @Test
  void pipeThatIsOutOfOrderIsNotResumed(Cli cli) {
    assertThat(cli.input(events("r", 2, 1, 0)).run("import", "--as", "reversed").err())
        .contains("nothing was imported");
    assertThat(storedIds(cli, "r")).isEmpty();

    String late = events("l", IntStream.range(1, 600).toArray()) + events("l", 0);
    assertThat(cli.input(late).run("import", "--as", "late").err())
        .contains("import a corrected file into a new log");
  }

  @Tag("integration")
  @Test
  void mappedCountersMatchHashMap() throws IOException {
    Random random = new Random(1);
    MappedCounters counters = new MappedCounters();
    Map<String, Long> expected = new HashMap<>();
    for (long step = 0; step < 100_000; step++) {
      String name = "stream-" + random.nextInt(50_000);
      assertThat(counters.getOrDefault(name, -1)).isEqualTo(expected.getOrDefault(name, -1L));
      counters.put(name, step);
      expected.put(name, step);
    }
  }
}
