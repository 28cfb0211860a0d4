package io.varve.cli.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.varve.cli.Cli;
import io.varve.client.NewEvent;
import io.varve.client.internal.json.EventJson;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that exports of databases and other event stores are imported correctly, or rejected with
 * the cause.
 */
@Tag("integration")
class ForeignFormatImportTest {
  private static final Path SAMPLES = Path.of("src/test/resources/imports");
  private static final String TABLE =
      "--source stream --id id --data payload --metadata meta --time created --zone UTC ";
  private static final String NAMES = "--columns id,stream,type,payload,meta,created ";

  @TempDir Path directory;

  private static Cli.Result dryRun(Path file, String flags) {
    return new Cli().run(("import --dry-run " + file + " " + flags).strip().split(" +"));
  }

  private Cli.Result dryRun(String text, String flags) throws IOException {
    return dryRun(
        Files.writeString(directory.resolve("file"), text.replace("⏎", "\n").replace("→", "\t")),
        flags);
  }

  private static List<String> events(Cli.Result result) {
    assertThat(result.exit()).as(result.err()).isZero();
    return result.lines().subList(0, result.lines().size() - 1);
  }

  /** Returns a sample's events, and asserts that line endings and encodings do not change them. */
  private List<String> events(String sample, String flags) throws IOException {
    List<String> events = events(dryRun(SAMPLES.resolve(sample), flags));
    String text = Files.readString(SAMPLES.resolve(sample));
    String windows = text.replace("\n", "\r\n");
    for (byte[] saved :
        List.of(
            windows.getBytes(UTF_8),
            ("\ufeff" + text).getBytes(UTF_8),
            ("\ufeff" + windows).getBytes(StandardCharsets.UTF_16LE),
            text.stripTrailing().getBytes(UTF_8),
            (text + "\n\n").getBytes(UTF_8))) {
      assertThat(events(dryRun(Files.write(directory.resolve(sample), saved), flags)))
          .isEqualTo(events);
    }
    Path legacy =
        Files.write(directory.resolve(sample), text.getBytes(Charset.forName("windows-1252")));
    assertThat(dryRun(legacy, flags).err()).contains("it is not UTF-8");
    assertThat(events(dryRun(legacy, flags + " --encoding windows-1252"))).isEqualTo(events);
    return events;
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "postgresql-rows.jsonl | ''",
        "postgresql-array.json | ''",
        "postgresql.csv | ''",
        "postgresql-copy-rows.txt | --format text",
        "postgresql-copy-header.txt | --format text",
        "postgresql-copy.txt | --format text " + NAMES,
        "mariadb-outfile.txt | --format text " + NAMES,
        "mariadb-batch.txt | --format text --null NULL",
        "mariadb-rows.txt | --format text"
      })
  void everyExportOfATableGivesTheSameEvents(String sample, String flags) throws IOException {
    assertThat(events(sample, TABLE + flags))
        .containsExactly(
            """
            {"source":"account-1","type":"Deposited","data":{"note":"Zoë said \\"hi\\"\\nC:\\\\new","amount":12.50},\
            "metadata":{"by":"ann"},"occurred":"2026-07-01T10:15:30.123456Z","id":"1"}\
            """,
            """
            {"source":"tab\\there","type":"Closed","occurred":"2026-11-21T10:15:30Z","id":"2"}\
            """);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "postgresql-copy-rows.txt | `` | pass --format text",
            "postgresql-copy-header.txt | `` | pass --format text",
        "mariadb-batch.txt | `` | pass --format text", "mariadb-rows.txt | `` | pass --format text",
        "postgresql-copy.txt | --format text | name its columns with --columns",
            "mariadb-batch.txt | --format text | pass --null 'NULL'",
        "postgresql-aligned.txt | `` | export it with psql --csv",
            "mariadb-table.txt | `` | export it with mysql --batch"
      })
  void wrongFormatFlagsFailWithAdviceEvenWithVoidInvalid(String sample, String flags, String fix) {
    Cli.Result result = dryRun(SAMPLES.resolve(sample), TABLE + flags + " --void-invalid");

    assertThat(result.exit()).isEqualTo(1);
    assertThat(result.err()).contains(fix);
  }

  @Test
  void importsCloudEvents() throws IOException {
    assertThat(events("cloudevents.json", "--source subject"))
        .containsExactly(
            """
            {"source":"order-1","type":"shop.ordered","data":{"amount":12.50},"contentType":"application/json",\
            "metadata":{"specversion":"1.0","subject":"order-1","traceparent":"00-ab-cd-01","source":"/shop"},\
            "occurred":"2026-11-21T10:15:30Z","id":"a1"}\
            """,
            """
            {"source":"order-1","type":"shop.noted","dataBase64":"Wm/Dqw==","contentType":"text/plain",\
            "metadata":{"specversion":"1.0","subject":"order-1","source":"/shop"},"id":"a2"}\
            """,
            """
            {"source":"order-2","type":"shop.scanned","dataBase64":"AP8=",\
            "metadata":{"specversion":"1.0","subject":"order-2","source":"/shop"},"id":"a3"}\
            """);
    assertThat(events("cloudevents.json", ""))
        .allMatch(event -> event.startsWith("{\"source\":\"/shop\""));
  }

  @ParameterizedTest
  @ValueSource(strings = {"kurrentdb-feed.jsonl", "kurrentdb-client.jsonl"})
  void kurrentDbImportSkipsSystemStreamsAndLinks(String sample) throws IOException {
    assertThat(events(sample, ""))
        .containsExactly(
            """
            {"source":"account-1","type":"Deposited","data":{"amount":12.50},"metadata":{"by":"Zoë"},\
            "occurred":"2026-11-21T10:15:30.123456700Z","id":"e1"}\
            """);
  }

  @Test
  void kafkaImportPreservesPayloadBytesAndMetadata() throws IOException {
    List<NewEvent> events =
        events("kcat.jsonl", "--type {headers.type}").stream().map(EventJson::read).toList();

    assertThat(events)
        .extracting(
            NewEvent::source,
            NewEvent::type,
            NewEvent::key,
            NewEvent::tombstone,
            event -> event.data().toUtf8())
        .containsExactly(
            tuple(
                "orders",
                "OrderPlaced",
                "order-1",
                false,
                "{\"amount\": 12.50, \"note\": \"Zoë\"}"),
            tuple("orders", "OrderPlaced", "order-1", true, ""),
            tuple("orders", "Noted", "", false, "plain text"));
    assertThat(events.get(2).metadata().toUtf8())
        .isEqualTo(
            "{\"topic\":\"orders\",\"partition\":0,\"offset\":2,\"headers\":{\"type\":\"Noted\",\"type2\":null}}");
    assertThat(events.get(0).occurred()).contains(Instant.ofEpochMilli(1798271335497L));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          {"id":1,"source":7,"type":"T","key":null,"tags":null,"metadata":null} | `` | {"source":"7","type":"T","id":"1"}
          {"source":"a","type":"T","key":"k","tombstone":1,"occurred":"2026-01-01 10:00:00"} | --zone UTC | {"source":"a","type":"T","key":"k","tombstone":true,"occurred":"2026-01-01T10:00:00Z"}
          {"source":"a","type":"T","data":"{\\"n\\":1}"} | --json-columns data | {"source":"a","type":"T","data":{"n":1}}
          {"source":"a","type":"T","data":"{\\"n\\":1}"} | --format jsonl | {"source":"a","type":"T","data":"{\\"n\\":1}"}
          {"source":"a","type":"T","data":"\\ud800"} | `` | {"source":"a","type":"T","data":"\\ud800"}
          {"source":"a","type":"T","data":"C:\\\\data"} | `` | {"source":"a","type":"T","data":"C:\\\\data"}
          {"p":{"o":{"id":9007199254740993}},"n":1.10,"l":["x",2]} | --source o/{p.o.id} --type T --tag l --data n | {"source":"o/9007199254740993","type":"T","tags":["x","2"],"data":{"n":1.10}}
          source,type,l⏎a,T,"{x,y}" | --tag l --text-columns l | {"source":"a","type":"T","tags":["x","y"],"data":{"l":"{x,y}"}}
          id,source,type,data,metadata⏎1,a,T,[1],{} | `` | {"source":"a","type":"T","data":[1],"metadata":{},"id":"1"}
          source,type,n,j⏎a,T,NULL,[1] | --null NULL --json-columns j | {"source":"a","type":"T","data":{"j":[1]}}
          source,type,n⏎a,T,NULL | --null= | {"source":"a","type":"T","data":{"n":"NULL"}}
          source→type→n⏎a→T→C:\\new | --format tsv | {"source":"a","type":"T","data":{"n":"C:\\\\new"}}
          source→type→n⏎a→T→ "x" | --format text | {"source":"a","type":"T","data":{"n":" \\"x\\""}}
          """)
  void validInputYieldsExpectedEvent(String text, String flags, String event) throws IOException {
    assertThat(events(dryRun(text, flags))).containsExactly(event);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          {"source":"a","type":""} | `` | line 1: type: an event needs a type
          {"source":"a","type":"T","tags":["x","x"]} | `` | 'x' occurs twice
          {"source":"a","type":"T","tombstone":true} | `` | a tombstone needs a key
          {"source":"a\\u0000","type":"T"} | `` | must not contain NUL
          {"source":"\\ud800","type":"T"} | `` | an unpaired surrogate
          {"source":"a","type":"T"} | --keep-recorded | has no recorded time
          {"source":"a","type":"T","recorded":"2026-01-02T00:00:00Z"}⏎{"source":"a","type":"T","recorded":"2026-01-01T00:00:00Z"} | --keep-recorded | line 2: it was recorded at
          {"source":"a","type":"T","id":1.0} | `` | field 'id' must be a string
          {"source":"a","type":"T","data":"{\\"n\\":1}"} | `` | --json-columns data
          {"source":"a","type":"T","data":"a\\\\nb"} | `` | doubled backslashes
          {"stream":"a","type":"T"} | `` | map their fields with --source, --type and --data
          {"source":"a","type":"T"}⏎{"source":"a","type":"T","sku":"1"} | --key sku | the first event has no field 'sku'
          source,type,n,j⏎a,T,1,[1] | `` | the column 'j' holds JSON
          source,type,j⏎a,T,text⏎a,T,[1] | `` | line 3: the column 'j' holds JSON
          source,type,j⏎a,T,[1 | `` | the column 'j' must be JSON
          source,type,j⏎a,T,\\x7b7d | `` | convert_from(j, 'UTF8')
          source,type,time⏎a,T,2026-10-25 02:30:00 | --zone Europe/Oslo | is ambiguous
          source,type,time⏎a,T,2026-03-29 02:30:00 | --zone Europe/Oslo | does not exist
          source,type,time⏎a,T,0000-00-00 00:00:00 | --zone UTC | is not a valid time
          --⏎-- PostgreSQL database dump | `` | this is a database dump
          {"topic":"t","partition":0,"offset":0,"payload":"x"} | `` | Kafka records have no type
          {"specversion":"0.3","source":"a","type":"T"} | `` | only CloudEvents 1.0 is supported
          {"entries":[],"links":[]} | `` | newest event first
          {"streamId":"a","eventType":"T","eventNumber":1,"data":{}}⏎{"streamId":"a","eventType":"T","eventNumber":0,"data":{}} | `` | oldest first
          {"streamId":"a","eventType":"T","eventNumber":0} | `` | embed=body
          {"streamId":"a","type":"T","revision":0,"isJson":false,"data":{"0":1}} | `` | dataBase64
          """)
  void dryRunRejectsInvalidInputWithReason(String text, String flags, String why)
      throws IOException {
    Cli.Result result = dryRun(text, flags);

    assertThat(result.exit()).as(result.out()).isEqualTo(1);
    assertThat(result.err()).contains(why);
  }

  @Test
  void dryRunChecksDefaultOrConfiguredLimits() throws IOException {
    String large = "{\"source\":\"a\",\"type\":\"T\",\"data\":\"" + "x".repeat(1 << 20) + "\"}";
    Path node =
        Files.writeString(
            directory.resolve("node.yaml"),
            """
            nodeId: n1
            dataDirectory: data
            members:
              - {id: n1, peerAddress: "127.0.0.1:1", clientAddress: "127.0.0.1:2"}
            limits: {payloadBytes: 2MiB}
            """);

    assertThat(dryRun(large, "").err()).contains("at most 1048576 are allowed");
    assertThat(events(dryRun(large, "--limits-of " + node))).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({"',', csv", "'\t', text"})
  void rowWithTooManyCellsOrBytesIsRejected(String separator, String format) throws IOException {
    String header = String.join(separator, "source", "type") + "\na" + separator + "T";

    assertThat(dryRun(header + (separator + "x").repeat(1_000_000), "--format " + format).err())
        .contains("it has 1000002 cells");
    assertThat(
            dryRun(header + (separator + "x".repeat(1 << 20)).repeat(17), "--format " + format)
                .err())
        .contains("longer than");
  }
}
