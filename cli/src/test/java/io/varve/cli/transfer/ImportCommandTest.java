package io.varve.cli.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.cli.SharedCluster;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

@ExtendWith(SharedCluster.class)
@Tag("integration")
class ImportCommandTest {
  @TempDir Path directory;
  private Cli cli = new Cli();
  private String source = "";

  @BeforeEach
  void prepare(Cli cli) {
    this.cli = cli;
    this.source = "import-" + UUID.randomUUID();
  }

  @Test
  void importPreservesLineOrderAndIsIdempotent() throws IOException {
    int count = 3_000;
    Path file = directory.resolve("events.jsonl");
    Files.writeString(
        file,
        IntStream.range(0, count)
            .mapToObj(i -> line(i % 7 == 0 ? "-hot" : "-" + i % 50, "{\"i\":" + i + "}"))
            .collect(Collectors.joining("\n")));

    Cli.Result result = cli.run("import", "--json", file.toString());

    assertThat(result.err()).isEmpty();
    assertThat(result.exit()).isZero();
    JsonNode answer = result.onlyJson();
    assertThat(answer.get("outcome").asString()).isEqualTo("imported");
    assertThat(answer.get("as").asString()).matches("[0-9a-f]{64}");
    assertThat(answer.get("lines").asInt()).isEqualTo(count);
    assertThat(answer.get("events").asInt()).isEqualTo(count);
    long first = answer.get("firstPosition").asLong();
    assertThat(answer.get("lastPosition").asLong()).isGreaterThanOrEqualTo(first + count - 1);
    assertThat(numbers("-hot")).hasSize(429).isSorted().doesNotHaveDuplicates();
    assertThat(numbers("-3")).hasSize(52).isSorted().doesNotHaveDuplicates();

    JsonNode again = cli.run("import", "--json", file.toString()).onlyJson();
    assertThat(again.get("events").asInt()).isZero();
    assertThat(again.get("lines").asInt()).isEqualTo(count);
    assertThat(numbers("-hot")).hasSize(429);
    assertThat(cli.run("import", file.toString()).out())
        .startsWith("imported nothing: no new" + " events");
  }

  @Test
  void ambiguousNumberStopsAFileBeforeItsFirstRowAndAPipeOnEveryRetry() throws IOException {
    String flags = "import --type T --numbers n --source " + source + " --as " + source;
    Path file = Files.writeString(directory.resolve("n.csv"), "id;n\n1;1.200\n2;7\n3;3,5\n");

    assertThat(cli.run((flags + " " + file).split(" ", -1)).err()).contains("the file has both");
    Files.writeString(file, "id;n\n1;1.200\n\"2\" x;7\n3;3,5\n");
    assertThat(cli.run((flags + " " + file).split(" ", -1)).err()).contains("line 3");
    assertThat(cli.run("read", "--json", "--source", source).json()).isEmpty();

    for (int run = 0; run < 2; run++) {
      Cli.Result piped = cli.input("id;n\n1;3,5\n2;7\n3;2.400\n").run(flags.split(" ", -1));
      assertThat(piped.err()).contains("line 4: the file has both");
      assertThat(cli.run("read", "--json", "--source", source).json()).hasSize(2);
    }
  }

  @Test
  void eventOriginRecordsImportNameAndLineNumber() {
    cli.input(line("", "1") + "\n" + line("", "2") + "\n").run("import", "--as", source);

    JsonNode second = cli.run("read", "--json", "--source", source).json().get(1);

    assertThat(second.get("clientId").asString()).isEqualTo("varve-import");
    assertThat(second.get("bufferId").asString()).isEqualTo(source);
    assertThat(second.get("clientSeq").asLong()).isEqualTo(2);
  }

  @Test
  void partialImportResumes() {
    String one = line("", "1") + "\n" + line("", "2") + "\n";

    cli.input(one).run("import", "--as", source);
    Cli.Result rest = cli.input(one + line("", "3") + "\n").run("import", "--as", source, "--json");

    assertThat(rest.onlyJson().get("events").asInt()).isEqualTo(1);
    assertThat(data()).containsExactly("1", "2", "3");
  }

  @Test
  void sameInputUnderAnotherNameIsImportedAgain() {
    cli.input(line("", "1")).run("import", "--as", source);
    cli.input(line("", "1")).run("import", "--as", source + "-again");

    assertThat(data()).containsExactly("1", "1");
  }

  @Test
  void differentInputUnderSameNameFailsWithOriginDiverged() {
    cli.input(line("", "1") + "\n" + line("", "2")).run("import", "--as", source);

    Cli.Result other =
        cli.input(line("", "1") + "\n" + line("", "9")).run("import", "--as", source, "--json");
    Cli.Result shorter = cli.input(line("", "7")).run("import", "--as", source, "--json");

    for (Cli.Result result : new Cli.Result[] {other, shorter}) {
      assertThat(result.exit()).isEqualTo(1);
      assertThat(result.onlyJson().get("code").asString()).isEqualTo("ORIGIN_DIVERGED");
    }
    assertThat(data()).containsExactly("1", "2");
  }

  @Test
  void payloadsRoundTripByteForByte() throws IOException {
    Random random = new Random(7);
    byte[] binary = new byte[5_000];
    random.nextBytes(binary);
    List<byte[]> payloads =
        List.of(
            "{\"n\":1.10}".getBytes(StandardCharsets.UTF_8),
            "{ \"n\" : 1 }\n".getBytes(StandardCharsets.UTF_8),
            "\"\\u00e9\"".getBytes(StandardCharsets.UTF_8),
            "plain text".getBytes(StandardCharsets.UTF_8),
            "null".getBytes(StandardCharsets.UTF_8),
            binary);
    for (byte[] payload : payloads) {
      Path file = Files.write(directory.resolve("payload"), payload);
      cli.run("append", "--source", source, "--type", "T", "--data", "@" + file, "--tag", "x");
    }
    String exported = exportOwnEvents();

    Cli.Result imported = cli.input(exported).run("import", "--as", source);

    assertThat(imported.exit()).as(imported.err()).isZero();
    List<JsonNode> events = exportOwnEvents().lines().map(Cli::json).toList();
    assertThat(events).hasSize(2 * payloads.size());
    for (int i = 0; i < payloads.size(); i++) {
      JsonNode copy = events.get(payloads.size() + i);
      for (String field : new String[] {"type", "tags", "data", "dataBase64", "contentType"}) {
        assertThat(copy.get(field)).as(field).isEqualTo(events.get(i).get(field));
      }
      byte[] bytes =
          copy.has("data")
              ? copy.get("data").toString().getBytes(StandardCharsets.UTF_8)
              : Base64.getDecoder().decode(copy.path("dataBase64").asString());
      if (i > 0) {
        assertThat(bytes).isEqualTo(payloads.get(i));
      }
    }
    assertThat(events.get(0).has("data")).isTrue();
  }

  @Test
  void progressIsShownOnlyOnTerminalWithoutJson() {
    assertThat(cli.input(line("", "1")).run("import", "--as", source + 1).err()).isEmpty();
    assertThat(cli.terminal().input(line("", "2")).run("import", "--as", source + 2).err())
        .endsWith("\r\u001b[K");
    assertThat(cli.input(line("", "3")).run("import", "--as", source + 3, "--json").err())
        .isEmpty();
  }

  @Test
  void emptyInputImportsNothing() {
    assertThat(cli.input("").run("import", "--as", source).out()).startsWith("imported nothing");
    assertThat(
            cli.input("").run("import", "--json", "--as", source).onlyJson().get("events").asInt())
        .isZero();
  }

  @Test
  void invalidLineStopsImportAndIsReported() {
    String lines = line("", "1") + "\n" + line("", "2") + "\n{\"sorce\":1}\n" + line("", "3");

    Cli.Result result = cli.input(lines).run("import", "--json", "--as", source);

    assertThat(result.exit()).isEqualTo(1);
    assertThat(result.err())
        .contains("line 3: an event has no field 'sorce'")
        .contains("everything before line 3 was imported");
    assertThat(result.onlyJson().get("code").asString()).isEqualTo("INVALID_ARGUMENT");
    assertThat(data()).containsExactly("1", "2");
  }

  @Test
  void blankLinesAreSkippedButNumbered() {
    String lines = "\n" + line("", "1") + "\n\n" + line("", "2") + "\n\n";

    Cli.Result result = cli.input(lines).run("import", "--json", "--as", source);

    assertThat(result.exit()).as(result.err()).isZero();
    assertThat(result.onlyJson().get("events").asInt()).isEqualTo(2);
    assertThat(
            cli.input(lines + line("", "3"))
                .run("import", "--json", "--as", source)
                .onlyJson()
                .get("events")
                .asInt())
        .isEqualTo(1);
    assertThat(data()).containsExactly("1", "2", "3");
    assertThat(cli.run("read", "--json", "--source", source).json())
        .extracting(event -> event.get("clientSeq").asInt())
        .containsExactly(2, 4, 6);
  }

  /** The first import has also used up the sequence numbers of the trailing blank lines. */
  @Test
  void reimportSucceedsAfterTrailingLinesWereVoided() {
    String lines = line("", "1") + "\n\n";
    cli.input(lines + "{}").run("import", "--as", source, "--void-invalid");

    Cli.Result again = cli.input(lines).run("import", "--as", source);

    assertThat(again.exit()).as(again.err()).isZero();
    assertThat(data()).containsExactly("1");
  }

  @ParameterizedTest
  @ValueSource(strings = {"{\"a\":NaN}", "{\"a\":[1", "'a'", "{\"a\":1"})
  void malformedDataStopsImportAndCorrectedFileResumes(String data) throws IOException {
    String mistake = line("", data);
    Path file =
        Files.writeString(
            directory.resolve("cut.jsonl"), line("", "1") + "\n" + mistake + "\n" + line("", "3"));

    Cli.Result result = cli.run("import", "--json", file.toString());

    assertThat(result.exit()).isEqualTo(1);
    assertThat(result.err()).startsWith("varve: line 2: ").doesNotContain("Exception");
    assertThat(result.onlyJson().get("outcome").asString()).isEqualTo("error");
    assertThat(data()).containsExactly("1");

    // The corrected file has a different SHA-256, so the error gives the import name to resume
    // with.
    Matcher name = Pattern.compile("--as (\\S+)").matcher(result.err());
    assertThat(name.find()).isTrue();
    Files.writeString(file, Files.readString(file).replace(mistake, line("", "2")));
    cli.run("import", file.toString(), "--as", name.group(1));
    assertThat(data()).containsExactly("1", "2", "3");
  }

  @Test
  void linesBeforeRejectedEventAreCommitted() {
    String refused = line("", "2").replace("\"T\"", "\"\"");
    String lines = line("", "1") + "\n" + refused + "\n" + line("", "3");

    Cli.Result result = cli.input(lines).run("import", "--as", source);

    assertThat(result.exit()).isEqualTo(1);
    assertThat(result.err()).contains("line 2: type", "everything before line 2 was imported");
    assertThat(data()).containsExactly("1");
  }

  @Test
  void gzippedAndPlainFileCountAsSameImport() throws IOException {
    Path plain = Files.writeString(directory.resolve("e.jsonl"), line("", "1") + "\n");
    Path packed = directory.resolve("e.jsonl.gz");
    try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(packed))) {
      Files.copy(plain, out);
    }

    cli.run("import", packed.toString());
    Cli.Result again = cli.run("import", plain.toString());

    assertThat(again.out()).startsWith("imported nothing");
    assertThat(data()).containsExactly("1");
  }

  @Test
  void tableImportIsIdempotentAndDryRunWritesNothing() throws IOException {
    Path file =
        Files.writeString(
            directory.resolve("orders.csv"),
            "id;amount\n"
                + IntStream.range(0, 20)
                    .mapToObj(i -> i + ";" + i + ".50\n")
                    .collect(Collectors.joining()));
    String[] flags = {
      "import",
      "--json",
      file.toString(),
      "--source",
      source,
      "--type",
      "Order{id}",
      "--numbers",
      "amount"
    };

    Cli.Result shown = cli.run(with(flags, "--dry-run"));
    assertThat(shown.json()).hasSize(11);
    assertThat(shown.lines().get(1))
        .isEqualTo(
            "{\"source\":\""
                + source
                + "\",\"type\":\"Order1\",\"data\":{\"id\":\"1\",\"amount\":1.50}}");
    assertThat(shown.json().get(10).get("events").asInt()).isEqualTo(20);
    assertThat(cli.run("read", "--json", "--source", source).out()).isEmpty();

    assertThat(cli.run(flags).onlyJson().get("events").asInt()).isEqualTo(20);
    assertThat(cli.run(flags).onlyJson().get("events").asInt()).isZero();
    assertThat(data()).hasSize(20).endsWith("{\"id\":\"19\",\"amount\":19.5}");

    Cli.Result otherwise = cli.run(with(flags, "--tag", "t"));
    assertThat(otherwise.exit()).isEqualTo(1);
    assertThat(otherwise.err()).contains("pass another name with --as");
  }

  @Test
  void dryRunNeedsNoCluster() {
    Cli alone = new Cli().with("VARVE_TARGET", "127.0.0.1:1");

    Cli.Result result = alone.input(line("", "1") + "\n{}").run("import", "--dry-run");

    assertThat(result.exit()).isEqualTo(1);
    assertThat(result.lines()).containsExactly(line("", "1"));
    assertThat(result.err()).startsWith("varve: line 2: an event needs a 'source'");
  }

  @Test
  void oversizedPayloadIsReportedWithLineAndField() {
    String tooLong = "\"" + "x".repeat((1 << 20) + 1) + "\"";

    Cli.Result result =
        cli.input(line("", "1") + "\n" + line("", tooLong) + "\n")
            .run("import", "--json", "--as", source);

    assertThat(result.exit()).isEqualTo(1);
    assertThat(result.err()).contains("line 2: data").contains("before line 2 was imported");
    assertThat(result.onlyJson().get("field").asString()).isEqualTo("data");
    assertThat(data()).containsExactly("1");
  }

  @Test
  void voidInvalidSkipsMalformedAndOversizedLines() {
    String tooLong = "\"" + "x".repeat((1 << 20) + 1) + "\"";
    String farTooLong = "\"" + "x".repeat(5 << 20) + "\"";
    String lines =
        String.join(
            "\n",
            line("", "1"),
            "",
            line("", tooLong),
            "nonsense",
            line("", "5"),
            line("", farTooLong),
            line("", "7"));

    Cli.Result result = cli.input(lines).run("import", "--json", "--as", source, "--void-invalid");

    assertThat(result.exit()).as(result.err()).isZero();
    assertThat(result.onlyJson().get("events").asInt()).isEqualTo(3);
    assertThat(result.onlyJson().get("voids").asInt()).isEqualTo(4);
    assertThat(result.onlyJson().get("skipped")).isEqualTo(Cli.json("{\"invalid\":3,\"other\":1}"));
    assertThat(result.onlyJson().get("invalidExample").asString()).startsWith("line ");
    assertThat(data()).containsExactly("1", "5", "7");
    assertThat(cli.run("read", "--json", "--source", source).json())
        .extracting(event -> event.get("clientSeq").asInt())
        .containsExactly(1, 5, 7);
    assertThat(
            cli.input(lines + "\n" + line("", "8"))
                .run("import", "--json", "--as", source, "--void-invalid")
                .onlyJson()
                .get("events")
                .asInt())
        .isEqualTo(1);
  }

  @Test
  void missingOrNonUtf8FileIsRejected() throws IOException {
    Path latin = Files.write(directory.resolve("latin"), new byte[] {'"', (byte) 0xe9, '"'});

    assertThat(cli.run("import", directory.resolve("none").toString()).err())
        .contains("there is no file");
    Cli.Result result = cli.run("import", latin.toString());
    assertThat(result.exit()).isEqualTo(1);
    assertThat(result.err()).contains("line 1: it is not UTF-8");
  }

  @Test
  void standardInputNeedsAName() {
    assertThat(cli.input("").run("import").exit()).isEqualTo(2);
    assertThat(cli.input("").run("import", "-", "--as", "").exit()).isEqualTo(2);
    assertThat(cli.run("import", "/dev/null").err())
        .contains("is not a regular file, so it needs" + " --as NAME");
  }

  private static String[] with(String[] flags, String... more) {
    return Stream.of(flags, more).flatMap(Stream::of).toArray(String[]::new);
  }

  private List<String> data() {
    return cli.run("read", "--json", "--source", source).json().stream()
        .map(event -> event.get("data").toString())
        .toList();
  }

  /** Exports the log, and returns the lines of this test's source. */
  private String exportOwnEvents() {
    return cli.run("export").lines().stream()
        .filter(event -> event.contains(source))
        .collect(Collectors.joining("\n"));
  }

  private String line(String suffix, String data) {
    return "{\"source\":\"" + source + suffix + "\",\"type\":\"T\",\"data\":" + data + "}";
  }

  private List<Integer> numbers(String suffix) {
    return cli.run("read", "--json", "--source", source + suffix).json().stream()
        .map(event -> event.get("data").get("i").asInt())
        .toList();
  }
}
