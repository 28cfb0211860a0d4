package io.varve.cli.transfer.formats;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.client.NewEvent;
import io.varve.client.internal.json.EventJson;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class EventFileTest {
  private static final String ONE = "{\"source\":\"s\",\"type\":\"T\",\"data\":{\"n\":1.10}}";
  private static final String TWO = "{\"source\":\"s\",\"type\":\"T\",\"data\":[\"é\",{}]}";
  private static final Columns NAMED = columns(null, null);

  @ParameterizedTest
  @ValueSource(
      strings = {
        ONE + "\n" + TWO,
        ONE + "\r\n" + TWO + "\r\n",
        ONE + "\n" + TWO + "\n\n \n",
        "[" + ONE + "," + TWO + "]",
        "\n[\n  " + ONE + ",\n  " + TWO + "\n]\n",
        "{\n  \"source\": \"s\",\n  \"type\": \"T\",\n  \"data\": {\"n\": 1.10}\n}\n" + TWO + "\n",
        "[" + ONE + "]\n[" + TWO + "]\n",
      })
  void readsJsonLinesArraysAndPrettyPrintedJson(String json) throws IOException {
    assertThat(read(json)).containsExactly(ONE, TWO);
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
  void readsFilesWithByteOrderMarkPlainOrGzipped(String charset) throws IOException {
    byte[] marked = ("\ufeff" + ONE + "\n" + TWO + "\n").getBytes(Charset.forName(charset));

    assertThat(events(file(NAMED).open(new ByteArrayInputStream(marked), "", mapping -> {})))
        .containsExactly(ONE, TWO);
    assertThat(
            events(file(NAMED).open(new ByteArrayInputStream(gzipped(marked)), "", mapping -> {})))
        .containsExactly(ONE, TWO);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void failingInputIsNoSyntaxError(boolean csv) {
    String text =
        csv ? "source,type\n" + "s,T\n".repeat(50_000) : "[" + (ONE + ",\n").repeat(5_000);
    IOException failure = new IOException("the disk is gone");
    InputStream failing =
        new InputStream() {
          @Override
          public int read() throws IOException {
            throw failure;
          }

          @Override
          public int read(byte[] into, int offset, int length) throws IOException {
            throw failure;
          }
        };
    InputStream input =
        new SequenceInputStream(
            new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8)), failing);

    assertThatThrownBy(() -> events(file(NAMED).open(input, "", mapping -> {}))).isSameAs(failure);
  }

  /**
   * Simulates {@code cat a.gz b.gz} through a pipe, which may have no bytes available between the
   * members.
   */
  @Test
  void readsAllMembersOfConcatenatedGzip() throws IOException {
    ByteArrayOutputStream both = new ByteArrayOutputStream();
    both.write(gzipped((ONE + "\n").getBytes(StandardCharsets.UTF_8)));
    both.write(gzipped((TWO + "\n").getBytes(StandardCharsets.UTF_8)));
    InputStream pipe =
        new ByteArrayInputStream(both.toByteArray()) {
          @Override
          public synchronized int read(byte[] into, int offset, int length) {
            return super.read(into, offset, Math.min(1, length));
          }

          @Override
          public synchronized int available() {
            return 0;
          }
        };

    assertThat(events(file(NAMED).open(pipe, "", mapping -> {}))).containsExactly(ONE, TWO);
  }

  @Test
  void blankLinesAreCountedButYieldNoEvent() throws IOException {
    Entries lines = open("\n" + ONE + "\n\n\n" + TWO + "\n\n");

    List<Entry> entries = all(lines);

    assertThat(entries).extracting(Entry::number).containsExactly(1L, 2L, 3L, 4L, 5L);
    assertThat(entries).extracting(Entry::place).last().isEqualTo("line 5");
    assertThat(entries)
        .extracting(entry -> entry.content().event().isPresent())
        .containsExactly(false, true, false, false, true);
  }

  @Test
  void truncatedLineFailsOnlyItsEntry() throws IOException {
    List<Entry> entries = all(open(ONE.substring(0, 30) + "\n" + TWO + "\n"));

    assertThat(entries).hasSize(2);
    assertThatThrownBy(() -> entries.get(0).content().event())
        .isInstanceOf(EntryException.class)
        .hasMessageContaining("end-of-input");
    assertThat(entries.get(1).content().event()).isPresent();
  }

  @Test
  void syntaxErrorInArrayFailsFileWithLineAndColumn() throws IOException {
    Entries values = open("[\n" + ONE + ",\n{\"source\":\"s\",\n\"type\":nan}]");

    assertThat(values.next()).isPresent();
    assertThatThrownBy(values::next)
        .isInstanceOf(FileFormatException.class)
        .hasMessageMatching("event 2: Unrecognized token 'nan'.* at line 4, column \\d+");
  }

  @Test
  void recordedTimeFillsMissingOccurredTimeOnRequest() throws IOException {
    String recorded = ONE.replace("}}", "},\"recorded\":\"2026-11-21T10:15:30.5Z\"}");
    String both = recorded.replace(",\"rec", ",\"occurred\":\"2020-01-01T00:00:00Z\",\"rec");
    EventFile keeping =
        new EventFile(Optional.empty(), StandardCharsets.UTF_8, Layout.NONE, NAMED, true);

    assertThat(events(keeping.open(stream(recorded + "\n" + both + "\n" + ONE), "", mapping -> {})))
        .containsExactly(
            ONE.replace("}}", "},\"occurred\":\"2026-11-21T10:15:30.500Z\"}"),
            ONE.replace("}}", "},\"occurred\":\"2020-01-01T00:00:00Z\"}"),
            ONE);
    assertThat(read(recorded)).containsExactly(ONE);
  }

  @ParameterizedTest
  @ValueSource(strings = {",", ";", "\t", "|"})
  void tableColumnsAreMappedByHeaderName(String separator) throws IOException {
    String table =
        """
        source,Type,amount,time,note
        order/1,OrderPlaced,012.50,2026-11-21T10:15:30+01:00,"two
        lines, and a ""quote"\""

        order/2, OrderPaid ,,,
        ,,,,
        """;

    assertThat(
            read(
                table.replaceAll(",(?! and)", java.util.regex.Matcher.quoteReplacement(separator))))
        .containsExactly(
            "{\"source\":\"order/1\",\"type\":\"OrderPlaced\",\"data\":{\"amount\":\"012.50\","
                + "\"note\":\"two\\nlines, and a \\\"quote\\\"\"},\"occurred\":\"2026-11-21T09:15:30Z\"}",
            "{\"source\":\"order/2\",\"type\":\"OrderPaid\"}");
  }

  @Test
  void explicitColumnMappingIsApplied() throws IOException {
    Columns columns =
        new Columns(
            Optional.of("order/{ID}"),
            Optional.of("OrderPlaced"),
            Optional.of("at"),
            Optional.of("sku"),
            Optional.empty(),
            List.of("customer:{who}", "who"),
            new Columns.Payload(
                List.of("amount", "sku"),
                List.of("amount"),
                List.of(),
                List.of(),
                Optional.empty(),
                Optional.empty()),
            Optional.of(ZoneId.of("Europe/Oslo")),
            Optional.empty());
    String table = "sep=;\r\nid;who;sku;amount;at\r\n7;Zoë;a-1;12.50;2026-07-01 10:00\r\n";

    assertThat(events(file(columns).open(stream(table), "", mapping -> {})))
        .containsExactly(
            "{\"source\":\"order/7\",\"type\":\"OrderPlaced\",\"tags\":[\"customer:Zoë\",\"Zoë\"],"
                + "\"key\":\"a-1\",\"data\":{\"amount\":12.50,\"sku\":\"a-1\"},"
                + "\"occurred\":\"2026-07-01T08:00:00Z\"}");
  }

  @Test
  void dataColumnIsWholePayload() throws IOException {
    assertThat(read("source\ttype\tdata\ns\tT\t{\"n\": 1.10}\n")).containsExactly(ONE);
    assertThatThrownBy(() -> open("source,type,data,amount\n"))
        .hasMessageContaining("would be lost: amount; choose the payload columns with --data");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '!',
      quoteCharacter = '`',
      value = {
        "s,T,1,2            ! it has 4 cells, but the header has 3: put cells",
        "s,T                ! it has 2 cells, but the header has 3: it may be truncated",
        "s,,1               ! the type is empty",
        "s,T,noon           ! 'noon' is not a valid time",
        "s,T,01/02/2026     ! is not a valid time",
        "s,T,2026-11-21     ! has no time zone: pass one, such as --zone",
      })
  void malformedOrAmbiguousRowFailsOnlyItsEntry(String row, String why) throws IOException {
    List<Entry> rows = all(open("source,type,time\n\n" + row + "\ns,T,2026-11-21 10:15 UTC\n"));

    assertThat(rows.get(0).place()).isEqualTo("line 3");
    assertThatThrownBy(() -> rows.get(0).content().event())
        .isInstanceOf(EntryException.class)
        .hasMessageContaining(why);
    assertThat(rows.get(1).content().event()).isPresent();
  }

  @Test
  void wrongEncodingFailsOnlyAffectedRow() throws IOException {
    Charset windows = Charset.forName("windows-1252");
    String table = "source,type,who\ns,T,Zoe\ns,T,Zoë\ns,T,Zoe\n";
    EventFile named = new EventFile(Optional.empty(), windows, Layout.NONE, NAMED, false);

    List<Entry> rows =
        all(file(NAMED).open(new ByteArrayInputStream(table.getBytes(windows)), "", mapping -> {}));

    assertThat(rows).hasSize(3);
    assertThatThrownBy(() -> rows.get(1).content().event())
        .hasMessageContaining("it is not UTF-8")
        .hasMessageContaining("--encoding windows-1252");
    assertThat(rows.get(2).content().event()).isPresent();
    assertThat(
            events(
                named.open(new ByteArrayInputStream(table.getBytes(windows)), "", mapping -> {})))
        .element(1)
        .asString()
        .contains("Zoë");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '!',
      value = {
        "Orders of 2026,,       ! line 1 is the header: no column for the event's source",
        "source,amount          ! no column for the event's type: --type takes a column",
        "source,type,x,X        ! two columns have the name 'X'",
      })
  void invalidHeaderIsRejected(String text, String why) {
    assertThatThrownBy(() -> open(text))
        .isInstanceOf(FileFormatException.class)
        .hasMessageContaining(why);
  }

  @ParameterizedTest
  @CsvSource({
    "504b0304, save the sheet as CSV",
    "d0cf11e0a1b11ae1, save the sheet as CSV",
    "28b52ffd04, zstd -d",
    "425a683931, bunzip2",
    "fd377a585a00, unxz",
  })
  void unsupportedBinaryFormatIsRejectedWithAdvice(String bytes, String what) {
    InputStream file = new ByteArrayInputStream(HexFormat.of().parseHex(bytes));

    assertThatThrownBy(() -> file(NAMED).open(file, "", mapping -> {})).hasMessageContaining(what);
  }

  @Test
  void columnNamesAreRejectedForJsonInput() {
    EventFile named =
        new EventFile(
            Optional.empty(),
            StandardCharsets.UTF_8,
            new Layout(List.of("a"), Optional.empty(), Optional.empty()),
            NAMED,
            false);

    assertThatThrownBy(() -> named.open(stream(ONE), "", mapping -> {}))
        .hasMessageContaining("this is JSON");
  }

  @Test
  void oversizedValueIsNotBufferedAndFailsOnlyItsEntry() throws IOException {
    String part = "\"" + "x".repeat(1 << 20) + "\",";
    String many = part.repeat(20);

    List<Entry> entries =
        all(open("[{\"source\":\"s\",\"type\":\"T\",\"data\":[" + many + "1]}," + ONE + "]"));

    assertThat(entries.get(0).characters()).isLessThanOrEqualTo(LineReader.MAX_LINE_BYTES);
    assertThatThrownBy(() -> entries.get(0).content().event()).hasMessageContaining("longer than");
    assertThat(entries.get(1).content().event()).isPresent();
  }

  private static Columns columns(String source, String type) {
    return new Columns(
        Optional.ofNullable(source),
        Optional.ofNullable(type),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        List.of(),
        Columns.Payload.NONE,
        Optional.empty(),
        Optional.empty());
  }

  private static EventFile file(Columns columns) {
    return new EventFile(Optional.empty(), StandardCharsets.UTF_8, Layout.NONE, columns, false);
  }

  private static Entries open(String text) throws IOException {
    return file(NAMED).open(stream(text), "", mapping -> {});
  }

  private static List<String> read(String text) throws IOException {
    return events(open(text));
  }

  private static InputStream stream(String text) {
    return new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8));
  }

  private static byte[] gzipped(byte[] content) throws IOException {
    ByteArrayOutputStream gzipped = new ByteArrayOutputStream();
    try (GZIPOutputStream out = new GZIPOutputStream(gzipped)) {
      out.write(content);
    }
    return gzipped.toByteArray();
  }

  private static List<Entry> all(Entries entries) throws IOException {
    List<Entry> all = new ArrayList<>();
    for (Optional<Entry> entry = entries.next(); entry.isPresent(); entry = entries.next()) {
      all.add(entry.get());
    }
    return all;
  }

  private static List<String> events(Entries entries) throws IOException {
    List<String> events = new ArrayList<>();
    for (Entry entry : all(entries)) {
      Optional<NewEvent> event = entry.content().event();
      event.map(EventJson::writeExactly).ifPresent(events::add);
    }
    return events;
  }
}
