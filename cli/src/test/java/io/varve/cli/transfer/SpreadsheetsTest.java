package io.varve.cli.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.testing.seeds.Seeds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SpreadsheetsTest {
  private static final Seeds SEEDS = Seeds.fixed(1, 10);

  private static final String FLAGS = "--source o/{id} --type T --numbers amount ";

  @TempDir Path directory;

  private Cli.Result dryRun(String text, String flags) throws IOException {
    Path file = Files.writeString(directory.resolve("file"), text);
    return new Cli().run(("import --dry-run " + file + " " + flags).strip().split(" +", -1));
  }

  private Cli.Result amounts(String cells, String flags) throws IOException {
    return dryRun("id;amount\n1;" + cells.replace("/", "\n1;") + "\n", FLAGS + flags);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "Orders\n",
        "Orders;;\r\n;;\r\n",
        "Orders\r\r",
        "Data;;\n",
        "[Confidential] Orders;;\n",
        "Report;;Page 1\nTime;10:00;\n\n",
        "Orders, by day, in EUR, net\n",
        "Account;7\nPeriod;May\n\n",
        "sep=;\nZoë's 5\" disks\n",
        "\"Orders\nof May\";;\n"
      })
  void titleIsSkippedAndReported(String title) throws IOException {
    Cli.Result result = dryRun(title + "id;amount;note\n1;2;a\n1;x;b\n", FLAGS);

    long header = title.lines().count() + 1;
    assertThat(result.out()).contains("{\"id\":\"1\",\"amount\":2,\"note\":\"a\"}");
    assertThat(result.err())
        .contains(
            "line " + header + " is the header; skipped '",
            "line " + (header + 2) + ": 'amount' is not a number");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          X;;/a;b;c/1;2;  | ''                           | {"a":"1","b":"2"}
          a,/x,1          | ''                           | {"a":"x","column 2":"1"}
          a,,/x,1,2       | ''                           | {"a":"x","column 2":"1","column 3":"2"}
          a,b,/1,T,x      | ''                           | {"a":"1","b":"T","column 3":"x"}
          a,b/1,x;y;time  | ''                           | {"a":"1","b":"x;y;time"}
          "a/b",c/1,2     | --format csv --numbers c     | "c":2}
          ;;/a;b;c/1;2;   | ''                           | {"a":"1","b":"2"}
          Orders//a,b/1,2 | ''                           | {"a":"1","b":"2"}
          x,y,z/a,b/1,2   | --skip-lines 1               | {"a":"1","b":"2"}
          Orders/1,2      | --skip-lines 1 --columns a,b | {"a":"1","b":"2"}
          a,/1,2          | --skip-lines 0               | {"a":"1","column 2":"2"}
          a,/1,2          | --numbers a                  | {"a":1,"column 2":"2"}
          ,a/1,T          | ''                           | {"column 1":"1","a":"T"}
          note/x;y/z;w    | --format csv                 | {"note":"x;y"}
          """)
  void onlyTitlesAreSkipped(String lines, String flags, String data) throws IOException {
    assertThat(dryRun(lines.replace('/', '\n'), "--source s --type T " + flags).out())
        .contains(data);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          Sorted by;id;//id;a;b/1;x;y       | o{id}  | {"id":"1","a":"x","b":"y"}
          Sorted by;id;/By;me;/id;a;b/1;x;y | o{id}  | {"id":"1","a":"x","b":"y"}
          Orders;;Page 1/id;a;b/1;x;y       | id     | {"a":"x","b":"y"}
          Orders;;/id;2025;2026/1;x;y       | id     | {"2025":"x","2026":"y"}
          Report;May;/id;2025;2026/k;x;y    | id     | {"2025":"x","2026":"y"}
          Report;May;;/id;1;2;3/k;x;y;      | id     | {"1":"x","2":"y"}
          a,b,/k,orders,x/j,orders,y        | orders | {"a":"k","b":"orders","column 3":"x"}
          id,,/k,x,y                        | id     | {"column 2":"x","column 3":"y"}
          id,a,/1,id,x                      | id     | {"a":"id","column 3":"x"}
          id,a,/k,w;x;id;y,z                | id     | {"a":"w;x;id;y","column 3":"z"}
          ,a/k,orders                       | orders | {"column 1":"k","a":"orders"}
          a,,c/k,orders,2026-05-01          | orders | {"a":"k","column 2":"orders","c":"2026-05-01"}
          a,b/orders,x                      | orders | {"a":"orders","b":"x"}
          """)
  void widerLineWithTheColumnsIsTheHeader(String lines, String source, String data)
      throws IOException {
    assertThat(dryRun(lines.replace('/', '\n'), "--type T --source " + source).out())
        .contains(data);
  }

  @ParameterizedTest
  @ValueSource(strings = {"eventType", "event_type", "event-type"})
  void typeColumnIdentifiesTheHeader(String name) throws IOException {
    assertThat(
            dryRun("Report;May;\n" + name + ";a;b\nX;1;2\n", "--source orders --type " + name)
                .out())
        .contains("{\"a\":\"1\",\"b\":\"2\"}");
  }

  @Test
  void headerThatNamesEveryColumnIsNeverSkipped() {
    SEEDS.quick().forEach(this::checkRandomHeaders);
  }

  @Test
  @Tag("extended")
  void headerThatNamesEveryColumnIsNeverSkippedOnRemainingSeeds() {
    SEEDS.remaining().forEach(this::checkRandomHeaders);
  }

  private void checkRandomHeaders(long seed) throws IOException {
    List<String> values =
        List.of("", "x", "7", "2026", "id", "orders", "x|orders|y|z|id", "\"x\ny\"");
    Random random = new Random(seed);
    for (int table = 0; table < 10; table++) {
      String separator = random.nextBoolean() ? "," : ";";
      List<String> names =
          List.of("id", random.nextBoolean() ? "a" : "\"a\nb\"", "2026", "c")
              .subList(0, 2 + random.nextInt(3));
      StringBuilder text = new StringBuilder(String.join(separator, names));
      for (int row = 0; row < 3; row++) {
        text.append("\nk");
        random
            .ints(names.size() - 1, 0, values.size())
            .forEach(i -> text.append(separator).append(values.get(i)));
      }
      String flags = "--type T --source " + (random.nextBoolean() ? "id" : "orders");

      assertThat(dryRun(text.toString(), flags).out())
          .as("%s%n%s", flags, text)
          .isNotEmpty()
          .isEqualTo(dryRun(text.toString(), flags + " --skip-lines 0").out());
    }
  }

  @Test
  void titleThatPassesForTheHeaderGetsAWarning() throws IOException {
    String text = "Orders;;\nid;a;b\n1;x;y\n";

    assertThat(dryRun(text, "--source orders --type T").err())
        .contains("'Orders;;' has unnamed columns", "--skip-lines");
    assertThat(dryRun(text, "--source orders --type T --skip-lines 0").err())
        .doesNotContain("Warning");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          1200,5    | ''          | 1200.5  | assuming a decimal comma
          −0,125    | ''          | -0.125  | assuming a decimal comma
          1.200,50  | ''          | 1200.50 | assuming a decimal comma
          1 200,5   | ''          | 1200.5  | assuming a decimal comma
          1,5E+20   | ''          | 1.5E+20 | assuming a decimal comma
          1,200.5   | ''          | 1200.5  | assuming a decimal point
          1.200     | ''          | 1.200   | is not 1200
          1,200     | --decimal , | 1.200   | ''
          1,200     | --decimal . | 1200    | ''
          1.200     | --decimal , | 1200    | ''
          """)
  void numbersKeepTheirDigits(String cell, String flags, String json, String warning)
      throws IOException {
    Cli.Result result = amounts(cell, flags);

    assertThat(result.out()).contains("\"amount\":" + json + "}");
    assertThat(result.err()).contains(warning);
    assertThat(result.err().contains("Warning")).isEqualTo(!warning.isEmpty());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "1,200 | ''",
        "2,5/1,200 | ''",
        "2,5/1.200 | ''",
        "1.200/2,5 | ''",
        "2.5 | --decimal ,"
      })
  void ambiguousNumberNamesTheFlagAndIsNotVoided(String cells, String flags) throws IOException {
    Cli.Result result = amounts(cells, "--void-invalid " + flags);

    assertThat(result.exit()).isOne();
    assertThat(result.err()).containsPattern("line \\d.*--decimal ,");
  }

  @Test
  void trimmingDropsOnlyWhiteSpace() throws IOException {
    Cli.Result result = dryRun("a,b,c\n \t\001x\002 , \" \003 \" ,🐁\n\032", "--source s --type T");

    assertThat(result.exit()).isZero();
    assertThat(result.out())
        .contains("{\"a\":\"\\u0001x\\u0002\",\"b\":\" \\u0003 \",\"c\":\"🐁\"}");
  }

  @Test
  void errorBelowALabelAndValueNamesTheFlag() throws IOException {
    Cli.Result result = dryRun("Account,7\nDay,Account,Text\n1,2,x\n", "--source Account --type T");

    assertThat(result.exit()).isOne();
    assertThat(result.err()).contains("line 2", "--skip-lines");
  }

  @Test
  void templateFindsTheHeaderBelowATitleThatIsATable() throws IOException {
    assertThat(
            dryRun("Bank,Branch,Holder,\nA,B,C,\nid,a,b,c\n1,x,,\n", "--source {id} --type T")
                .out())
        .contains("{\"id\":\"1\",\"a\":\"x\"}");
  }

  @Test
  void singleColumnWithCommasIsNotTakenForATitle() throws IOException {
    Cli.Result result = dryRun("name\nDoe, John\nRoe, Jane\n", "--source s --type T --format csv");

    assertThat(result.exit()).isOne();
    assertThat(result.err()).contains("line 2", "--skip-lines");
  }

  @ParameterizedTest
  @ValueSource(strings = {"5\032", "\"5\"\032", "5\r\n\032\r\n"})
  void endOfFileMarkIsDropped(String end) throws IOException {
    Cli.Result result = dryRun("a,b\r\nx\032," + end, "--source s --type T");

    assertThat(result.exit()).isZero();
    assertThat(result.out()).containsIgnoringCase("{\"a\":\"x\\u001a\",\"b\":\"5\"}");
  }
}
