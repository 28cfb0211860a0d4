package io.varve.cli.events;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.cli.SharedCluster;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

@ExtendWith(SharedCluster.class)
class AppendCommandTest {
  private Cli cli = new Cli();
  private String source = "";

  @BeforeEach
  void prepare(Cli cli) {
    this.cli = cli;
    this.source = "append-" + UUID.randomUUID();
  }

  @Test
  void appendStoresEveryLabel() {
    Cli.Result result =
        cli.run(
            "append",
            "--json",
            "--source",
            source,
            "--type",
            "T",
            "--source-type",
            "ST",
            "--stream-type",
            "RT",
            "--stream-id",
            "ID",
            "--tag",
            "a",
            "--tag",
            "b,c",
            "--key",
            "k",
            "--data",
            "{\"n\": 1.50}");

    assertThat(result.err()).isEmpty();
    assertThat(result.exit()).isZero();
    JsonNode answer = result.onlyJson();
    assertThat(answer.get("outcome").asString()).isEqualTo("appended");
    assertThat(answer.get("firstPosition").asLong()).isPositive();
    assertThat(answer.get("lastPosition")).isEqualTo(answer.get("firstPosition"));
    assertThat(answer.get("versions").get(source).asLong()).isEqualTo(1);
    assertThat(answer.get("recorded").asString()).endsWith("Z");
    assertThat(answer.get("replayed").asBoolean()).isFalse();

    String line = cli.run("read", "--json", "--source", source).lines().get(0);
    assertThat(line)
        .isEqualTo(
            "{\"position\":"
                + answer.get("firstPosition")
                + ",\"source\":\""
                + source
                + "\",\"version\":1,\"type\":\"T\",\"sourceType\":\"ST\",\"streamType\":\"RT\","
                + "\"streamId\":\"ID\",\"tags\":[\"a\",\"b,c\"],\"key\":\"k\",\"data\":{\"n\":1.50},"
                + "\"recorded\":\""
                + answer.get("recorded").asString()
                + "\"}");
  }

  @Test
  void textOutputShowsPositionAndVersion() {
    Cli.Result result = cli.run("append", "--source", source, "--type", "T");

    assertThat(result.out()).matches("appended at position \\d+: " + source + " v1\n");
  }

  @Test
  void expectedVersionMismatchIsConflict() {
    assertThat(append("--expected-version", "exists").exit()).isEqualTo(3);
    assertThat(append("--expected-version", "1").exit()).isEqualTo(3);
    assertThat(append("--expected-version", "none").exit()).isZero();
    assertThat(append("--expected-version", "none").exit()).isEqualTo(3);
    assertThat(append("--expected-version", "exists").exit()).isZero();
    assertThat(append("--expected-version", "2").exit()).isZero();

    Cli.Result conflict = append("--expected-version", "2");

    assertThat(conflict.exit()).isEqualTo(3);
    assertThat(conflict.err()).isEmpty();
    JsonNode answer = conflict.onlyJson();
    assertThat(answer.get("outcome").asString()).isEqualTo("conflict");
    JsonNode failed = answer.get("failed").get(0);
    assertThat(failed.get("condition").asInt()).isZero();
    assertThat(failed.get("expected").asLong()).isEqualTo(2);
    assertThat(failed.get("found").asLong()).isEqualTo(3);
    assertThat(failed.get("source").asString()).isEqualTo(source);
    assertThat(failed.get("type").asString()).isEqualTo("T");
    assertThat(failed.get("position").asLong()).isPositive();
    assertThat(version()).isEqualTo(3);
  }

  @Test
  void scopeConflictListsEveryFailedCondition() {
    long first = append("--tag", "seat:" + source).onlyJson().get("firstPosition").asLong();
    String item = "{\"anyOf\":[{\"types\":[\"T\"],\"tags\":[\"seat:" + source + "\"]}],\"after\":";

    assertThat(append("--scope", item + first + "}").exit()).isZero();
    Cli.Result conflict =
        append(
            "--expected-version",
            "none",
            "--scope",
            item + first + "}",
            "--scope",
            item + (first - 1) + "}");

    // The second event has no tag, so the scope that starts after the first event holds.
    assertThat(conflict.exit()).isEqualTo(3);
    JsonNode failed = conflict.onlyJson().get("failed");
    assertThat(failed).hasSize(2);
    assertThat(failed.get(0).get("expected").asString()).isEqualTo("none");
    assertThat(failed.get(1).get("condition").asInt()).isEqualTo(2);
    assertThat(failed.get(1).get("found").asLong()).isEqualTo(first);
    assertThat(failed.get(1).get("expected").get("after").asLong()).isEqualTo(first - 1);
  }

  @Test
  void textOutputExplainsConflict() {
    append();

    Cli.Result conflict =
        cli.run("append", "--source", source, "--type", "T", "--expected-version", "none");

    assertThat(conflict.exit()).isEqualTo(3);
    assertThat(conflict.out())
        .startsWith("conflict, nothing appended:")
        .contains(source + " was expected not to exist and is at version 1 (T at position ");
  }

  @Test
  void repeatedAppendIdReturnsOriginalResultUnlessContentDiffers() {
    String id = UUID.randomUUID().toString();

    JsonNode first = append("--append-id", id, "--expected-version", "none").onlyJson();
    Cli.Result again = append("--append-id", id, "--expected-version", "none");

    assertThat(again.exit()).isZero();
    assertThat(again.onlyJson().get("replayed").asBoolean()).isTrue();
    assertThat(again.onlyJson().get("firstPosition")).isEqualTo(first.get("firstPosition"));
    assertThat(again.onlyJson().get("recorded")).isEqualTo(first.get("recorded"));
    assertThat(version()).isEqualTo(1);

    Cli.Result other = append("--append-id", id, "--data", "{}");
    assertThat(other.exit()).isEqualTo(1);
    assertThat(other.onlyJson().get("code").asString()).isEqualTo("APPEND_ID_REUSED");
    assertThat(other.err()).startsWith("varve: ");
    assertThat(version()).isEqualTo(1);
  }

  @Test
  void knownPositionBeyondHeadIsRejected() {
    Cli.Result result =
        append("--append-id", UUID.randomUUID().toString(), "--known-position", "999999999");

    assertThat(result.exit()).isEqualTo(1);
    assertThat(result.onlyJson().get("code").asString()).isEqualTo("OUT_OF_RANGE");
    assertThat(version()).isZero();
  }

  @Test
  void payloadsComeFromFilesAndStandardInput(@TempDir Path directory) throws IOException {
    Path json = Files.writeString(directory.resolve("a b.json"), "{ \"from\": \"file\" }\n");
    Path binary = Files.write(directory.resolve("binary"), new byte[] {0, (byte) 0xff});

    append("--data", "@" + json);
    append("--data", "@" + binary);
    cli.input("[\"standard\", \"input\"]");
    append("--data", "-");

    assertThat(cli.run("read", "--json", "--source", source).json())
        .satisfiesExactly(
            event -> assertThat(event.get("data").get("from").asString()).isEqualTo("file"),
            event -> {
              assertThat(event.get("dataBase64").asString()).isEqualTo("AP8=");
              assertThat(event.get("contentType").asString()).isEqualTo("application/octet-stream");
            },
            event -> assertThat(event.get("data").get(1).asString()).isEqualTo("input"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
  void jsonFileWithByteOrderMarkIsStoredAsJson(String charset, @TempDir Path directory)
      throws IOException {
    byte[] marked = "\ufeff{\"who\": \"Zoë\"}\r\n".getBytes(Charset.forName(charset));
    Path file = Files.write(directory.resolve("order"), marked);

    assertThat(append("--data", "@" + file).exit()).isZero();

    JsonNode event = cli.run("read", "--json", "--source", source).onlyJson();
    assertThat(event.get("data").get("who").asString()).isEqualTo("Zoë");
    assertThat(event.has("contentType")).isFalse();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '!',
      value = {
        "order.json ! {\"a\":1,~\"b\":NaN}  ! Non-standard token 'NaN' at line 2, column",
        "order      ! {\"a\":1,~\"b\":       ! end-of-input",
        "order      ! {'a': 1}               ! Unexpected character",
        "order.JSON ! order 17               ! Unrecognized token 'order'",
        "order.json ! ''                     ! there is no JSON value",
        "order      ! {\"a\":1}~{\"a\":2}     ! unexpected content after the JSON value at line 2, column 1",
      })
  void malformedJsonFileIsRejectedUnlessDeclaredBinary(
      String name, String content, String why, @TempDir Path directory) throws IOException {
    Path file = Files.writeString(directory.resolve(name), content.replace('~', '\n'));

    Cli.Result refused = append("--data", "@" + file);

    assertThat(refused.exit()).isEqualTo(1);
    assertThat(refused.err())
        .startsWith("varve: " + file + " is not JSON: ")
        .contains(why, "--content-type application/octet-stream");
    assertThat(refused.onlyJson().get("field").asString()).isEqualTo("--data");
    assertThat(version()).isZero();

    append("--data", "@" + file, "--content-type", "application/octet-stream");
    assertThat(
            cli.run("read", "--json", "--source", source).onlyJson().path("dataBase64").asString())
        .isEqualTo(Base64.getEncoder().encodeToString(Files.readAllBytes(file)));
  }

  @ParameterizedTest
  @ValueSource(strings = {"[section]\nkey=1", "[2026-11-21] started", "{{name}}", "plain"})
  void nonJsonInputIsStoredAsOctetStream(String text) {
    cli.input(text);

    assertThat(append("--data", "-").exit()).isZero();

    assertThat(
            cli.run("read", "--json", "--source", source).onlyJson().get("contentType").asString())
        .isEqualTo("application/octet-stream");
  }

  @Test
  void contentTypeIsStoredAndCheckedAgainstPayload() {
    append("--data", "a word", "--content-type", "text/plain");
    append("--data", "{\"a\":1}", "--content-type", "application/vnd.order+json");

    assertThat(cli.run("read", "--json", "--source", source).json())
        .satisfiesExactly(
            event -> {
              assertThat(event.get("dataBase64").asString()).isEqualTo("YSB3b3Jk");
              assertThat(event.get("contentType").asString()).isEqualTo("text/plain");
            },
            event -> {
              assertThat(event.get("data").get("a").asInt()).isEqualTo(1);
              assertThat(event.get("contentType").asString())
                  .isEqualTo("application/vnd.order+json");
            });
    assertThat(append("--data", "a", "--content-type", "application/json").exit()).isEqualTo(2);
    assertThat(append("--content-type", "text/plain").exit()).isEqualTo(2);
    cli.input("a word");
    assertThat(append("--data", "-", "--content-type", "application/json").err())
        .contains("standard input is not JSON");
  }

  @Test
  void emptySourceIsRejectedWithFieldName() {
    Cli.Result result = cli.run("--json", "append", "--source", "", "--type", "T");

    assertThat(result.exit()).isEqualTo(1);
    assertThat(result.onlyJson().get("code").asString()).isEqualTo("INVALID_ARGUMENT");
    assertThat(result.onlyJson().get("field").asString()).isEqualTo("append.events[0].source");
    assertThat(result.err()).contains("append.events[0].source");
  }

  @Test
  void missingDataFileIsRejected() {
    Cli.Result result = append("--data", "@/no/such/file");

    assertThat(result.exit()).isEqualTo(1);
    assertThat(result.err()).contains("cannot read /no/such/file");
  }

  private long version() {
    return cli.run("--json", "source", source).onlyJson().get("version").asLong();
  }

  private Cli.Result append(String... more) {
    String[] arguments = new String[more.length + 6];
    String[] fixed = {"append", "--json", "--source", source, "--type", "T"};
    System.arraycopy(fixed, 0, arguments, 0, fixed.length);
    System.arraycopy(more, 0, arguments, fixed.length, more.length);
    return cli.run(arguments);
  }
}
