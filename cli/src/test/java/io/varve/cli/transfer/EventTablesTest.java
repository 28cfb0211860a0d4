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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Imports other event stores' PostgreSQL tables, as docs/from-postgresql.md says. */
@Tag("system")
class EventTablesTest {
  @RegisterExtension static final PostgresServer POSTGRES = new PostgresServer();
  private static final String FLAGS = "--source-version version --zone UTC";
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

  private static String query(String store) throws IOException {
    String page = Files.readString(Checkout.file("docs/from-postgresql.md"));
    Matcher query = Pattern.compile("-- " + store + "\\b.*\n([^;]*);").matcher(page);
    assertThat(query.find() && page.contains(FLAGS)).isTrue();
    return query.group(1);
  }

  private Cli.Result dryRun(String query, String flags) {
    Path file = directory.resolve("events.csv");
    Programs.run(List.of("psql", database, "--csv", "-c", query, "-o", file.toString()));
    return new Cli().run(("import --dry-run " + file + " " + flags).split(" "));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          Message DB        | {"by":"Zoë"}
          Marten            | {"headers":{"by":"Zoë"},"tenant_id":"*DEFAULT*","causation_id":"cause","mt_dotnet_type":"Shop.Placed, Shop"}
          Rails Event Store | {"by":"Zoë","valid_at":"2025-01-01T00:00:00"}
          Axon              | {"by":"Zoë","revision":"2","aggregate":"Order"}
          Commanded         | {"by":"Zoë","causation_id":null,"correlation_id":"00000000-0000-0000-0000-000000000007"}
          """)
  void documentedQueryGivesTheEvent(String store, String metadata) throws IOException {
    Cli.Result result = dryRun(query(store), FLAGS);

    assertThat(result.lines())
        .as(result.err())
        .hasSize(2)
        .first()
        .isEqualTo(
            """
            {"source":"00000000-0000-0000-0000-000000000007","type":"Placed","data":{"n":1},"metadata":%s,\
            "occurred":"2026-01-05T10:00:00Z","id":"00000000-0000-0000-0000-000000000001"}\
            """
                .formatted(metadata));
    assertThat(result.err())
        .contains("time -> occurred", "version -> version check")
        .doesNotContain("Warning");
  }

  /** Hibernate gives each process its own range of global indexes. */
  @Test
  void axonQueryKeepsEachAggregateInOrder() throws IOException {
    String events =
        """
        WITH domain_event_entry AS (
          SELECT index AS global_index, number AS sequence_number, event_identifier, meta_data, payload,
            payload_revision, payload_type, time_stamp, aggregate_identifier, type
          FROM domain_event_entry, (VALUES (51, 0), (1, 1), (52, 2)) v (index, number))
        """;

    assertThat(dryRun(events + query("Axon"), FLAGS).exit()).isZero();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          message_store.messages | --source stream --data data --zone UTC       | there is no column 'stream'
          message_store.messages | --source stream --zone UTC                   | there is no column 'stream'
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
