package io.varve.cli.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.testing.Checkout;
import io.varve.testing.Programs;
import io.varve.testing.databases.PostgresServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Imports other event stores' PostgreSQL tables, as docs/from-postgresql.md says. */
@Tag("system")
class EventTablesTest {
  @RegisterExtension static final PostgresServer POSTGRES = new PostgresServer();
  private static String database = "";
  @TempDir Path directory;

  @BeforeAll
  static void createTables() {
    database = POSTGRES.createDatabase("stores");
    Programs.run(
        List.of(
            "psql",
            database,
            "-v",
            "ON_ERROR_STOP=1",
            "-f",
            "src/test/resources/imports/event-tables.sql"));
  }

  private Cli.Result dryRun(String query, String flags) {
    Path file = directory.resolve("events.csv");
    Programs.run(List.of("psql", database, "--csv", "-c", query, "-o", file.toString()));
    return new Cli().run(("import --dry-run " + file + " " + flags).split(" "));
  }

  @ParameterizedTest
  @ValueSource(strings = {"Message DB", "Marten", "Rails Event Store", "Axon", "Commanded"})
  void documentedQueryGivesTheEvent(String store) throws IOException {
    String page = Files.readString(Checkout.file("docs/from-postgresql.md"));
    Matcher query = Pattern.compile("-- " + store + "\\b.*\n([^;]*);").matcher(page);
    String flags = "--source-version version --zone UTC";
    assertThat(query.find() && page.contains(flags)).isTrue();

    Cli.Result result = dryRun(query.group(1), flags);

    assertThat(result.lines())
        .as(result.err())
        .hasSize(2)
        .first()
        .isEqualTo(
            """
            {"source":"00000000-0000-0000-0000-000000000007","type":"Placed","data":{"n":1},"metadata":{"by":"Zoë"},\
            "occurred":"2026-01-05T10:00:00Z","id":"00000000-0000-0000-0000-000000000001"}""");
    assertThat(result.err())
        .contains("time -> occurred", "version -> version check")
        .doesNotContain("Warning");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
      message_store.messages | --source stream --data data --zone UTC       | there is no column 'stream'
      message_store.messages | --source stream_name --data data --zone UTC  | not imported: 'global_position', 'position', 'metadata', 'id'
      mt_events              | --source stream_id --data data               | 'tenant_id'
      event_store_events     | --source id --type event_type --data data    | convert_from(data, 'UTF8')
      events                 | --source event_id --type event_type --data event_type --metadata metadata | convert_from(metadata, 'UTF8')
      domain_event_entry     | --source aggregate_identifier --data payload | convert_from(lo_get(payload), 'UTF8')
      """)
  void wholeTableIsNotMisreadSilently(String table, String flags, String message) {
    assertThat(dryRun("TABLE " + table, flags).err()).contains(message);
  }
}
