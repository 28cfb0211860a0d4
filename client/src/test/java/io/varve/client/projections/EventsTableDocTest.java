package io.varve.client.projections;

import static io.varve.testing.Manual.snippet;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.Bytes;
import io.varve.client.ErasedFields;
import io.varve.client.Erasures;
import io.varve.client.Event;
import io.varve.client.NewEvent;
import io.varve.client.VarveClient;
import io.varve.testing.SnippetPage;
import io.varve.testing.databases.PostgresServer;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Runs the recipe for a table of all events in {@code docs/webhooks-and-sql.md}. */
@Tag("system")
class EventsTableDocTest extends ProjectionTestBase {
  @RegisterExtension static final PostgresServer POSTGRES = new PostgresServer();

  // snippet: events-table-projection
  static Projection<Connection> eventsTable(DataSource database) {
    return Projection.builder("events", JdbcCheckpointStore.of(database).createTables())
        .handler((event, sql) -> insert(event, sql))
        .onFieldsErased((event, sql) ->
            update(
                sql,
                "UPDATE events SET data = try_jsonb(?) WHERE position = ?",
                event.data().toByteArray(),
                event.position()))
        .onErased((notice, sql) ->
            update(
                sql,
                "DELETE FROM events WHERE source = ? AND (version <= ? OR version = ANY(?))",
                notice.source(),
                notice.upToVersion(),
                notice.versions().toArray(Long[]::new)))
        .onMissing(gap -> System.err.println("expired before it was copied: " + gap))
        .build();
  }

  static void insert(Event event, Connection sql) throws SQLException {
    update(
        sql,
        "INSERT INTO events VALUES (?, ?, ?, ?, ?, try_jsonb(?))",
        event.position(),
        event.source(),
        event.version(),
        event.type(),
        event.recorded().atOffset(ZoneOffset.UTC),
        event.data().toByteArray());
  }

  // end

  private static void update(Connection sql, String statement, Object... values)
      throws SQLException {
    try (PreparedStatement prepared = sql.prepareStatement(statement)) {
      for (int i = 0; i < values.length; i++) {
        prepared.setObject(i + 1, values[i]);
      }
      prepared.executeUpdate();
    }
  }

  @Test
  void tableFollowsAppendsAndBothKindsOfErasure() throws Exception {
    SnippetPage.assertShows(
        Path.of("../docs/webhooks-and-sql.md"),
        Path.of("src/test/java/io/varve/client/projections/EventsTableDocTest.java"));
    client.logs().create(name);
    VarveClient log = client.log(name);
    DataSource database = closeLater(POSTGRES.database());
    query(database, snippet("events-table"));
    order(log, "unseen", "{\"total\":100}");
    log.rules().trim("unseen", 1);
    order(log, "a", "{ \"total\": 40, \"name\": \"Ada\" }");
    order(log, "b", "{\"total\":2.5}");
    long erased = order(log, "b", "{\"total\":7,\"name\":\"Bob\"}");
    order(log, "expired", "{\"total\":9,\"name\":\"Cy\"}");
    for (String refused : List.of("", "text", "\"\\u0000\"", "\"\\ud83d\"", "1e999999")) {
      log.append(NewEvent.builder("odd", "Note").data(refused).build()).orThrow();
    }
    Bytes binary = Bytes.copyOf(new byte[] {-1, 0});
    log.append(NewEvent.builder("odd", "Photo").data(binary).build()).orThrow();
    var runner = closeLater(ProjectionRunner.start(log, eventsTable(database)));
    runner.await(log.head().position(), TIMEOUT);
    assertThat(query(database, "SELECT count(*), count(data) FROM events")).containsExactly("10 4");

    log.rules().trim("expired", 1);
    log.erasures().erase(new Erasures.Selection.Source("expired"), "request");
    log.erasures().erase(new Erasures.Selection.Positions(List.of(erased)), "request");
    log.erasures()
        .eraseFields(new Erasures.Selection.Source("a"), ErasedFields.data("/name"), "request");
    assertThat(runner.await(log.head().position(), TIMEOUT).parked()).isEmpty();

    assertThat(query(database, "SELECT source, data FROM events WHERE source <> 'odd' ORDER BY 1"))
        .containsExactly("a {\"name\": null, \"total\": 40}", "b {\"total\": 2.5}");
    assertThat(query(database, snippet("events-table-query")))
        .singleElement()
        .asString()
        .endsWith(" 2 42.5");
  }

  private static long order(VarveClient log, String source, String data) {
    return log.append(NewEvent.builder(source, "OrderPlaced").data(data).build())
        .orThrow()
        .lastPosition();
  }

  /** Runs SQL, and returns any rows, with spaces between their columns. */
  private static List<String> query(DataSource database, String text) throws SQLException {
    List<String> lines = new ArrayList<>();
    try (Connection connection = database.getConnection();
        Statement sql = connection.createStatement()) {
      if (sql.execute(text)) {
        ResultSet rows = sql.getResultSet();
        while (rows.next()) {
          List<String> columns = new ArrayList<>();
          for (int i = 1; i <= rows.getMetaData().getColumnCount(); i++) {
            columns.add(rows.getString(i));
          }
          lines.add(String.join(" ", columns));
        }
      }
    }
    return lines;
  }
}
