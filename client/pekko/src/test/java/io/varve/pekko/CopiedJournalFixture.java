package io.varve.pekko;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Set;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.journal.Tagged;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.persistence.query.Sequence;
import org.apache.pekko.persistence.query.javadsl.CurrentEventsByTagQuery;
import org.apache.pekko.stream.javadsl.Sink;

/**
 * Copies a journal of pekko-persistence-jdbc, for {@link ReleasedJournalTest}. {@code
 * tests/released/store-integrations} runs it with the plugin of a release.
 */
public final class CopiedJournalFixture {
  static final String LOG = "pekko-copied";
  static final String TAG = "all";
  static final String WHOLE = "Copied|whole";
  static final String DELETED = "Copied|deleted";

  private static final String JDBC =
      """
      jdbc-journal.use-shared-db = slick
      jdbc-snapshot-store.use-shared-db = slick
      jdbc-read-journal.use-shared-db = slick
      pekko-persistence-jdbc.shared-databases.slick {
        profile = "slick.jdbc.PostgresProfile$"
        db { url = "%s", driver = org.postgresql.Driver }
      }
      varve.pekko.copy {
        journal = jdbc-journal
        snapshot-store = jdbc-snapshot-store
        query = jdbc-read-journal
        persistence-ids-file = ids.txt
      }
      """;

  private CopiedJournalFixture() {}

  /** Takes the node's address, PostgreSQL's URL, and the file for an offset of the old journal. */
  public static void main(String[] arguments) throws IOException, SQLException {
    createTables(arguments[1]);
    Config config = Systems.config(arguments[0], LOG, JDBC.formatted(arguments[1]));
    String plugins =
        "pekko.persistence { journal.plugin = jdbc-journal, snapshot-store.plugin = jdbc-snapshot-store }";
    ActorSystem old = new Systems().start(ConfigFactory.parseString(plugins).withFallback(config));
    try {
      Files.writeString(Path.of(arguments[2]), Long.toString(writeOldJournal(old).value()));
    } finally {
      Systems.stop(old);
    }
    Files.write(Path.of("ids.txt"), List.of(WHOLE, DELETED));
    CopyJournal.run(
        ConfigFactory.load(config),
        "varve.pekko",
        (_, event) -> event instanceof Integer ? Set.of(TAG) : Set.of());
  }

  private static void createTables(String url) throws IOException, SQLException {
    try (Connection connection = DriverManager.getConnection(url);
        Statement statement = connection.createStatement();
        InputStream schema =
            CopiedJournalFixture.class.getResourceAsStream(
                "/schema/postgres/postgres-create-schema.sql")) {
      statement.execute(new String(schema.readAllBytes(), UTF_8).replace("CONCURRENTLY", ""));
    }
  }

  /** The entities take turns at the tagged events 1 to 4. Returns the offset of the second. */
  private static Sequence writeOldJournal(ActorSystem old) {
    Entity whole = new Entity(old, WHOLE);
    Entity deleted = new Entity(old, DELETED);
    deleted.persist("a", "b");
    deleted.snapshot();
    deleted.deleteEvents(2);
    for (int number = 1; number <= 4; number++) {
      (number % 2 == 1 ? whole : deleted).persist(new Tagged(number, Set.of(TAG)));
    }
    return (Sequence)
        Entity.await(
                PersistenceQuery.get(old)
                    .getReadJournalFor(CurrentEventsByTagQuery.class, "jdbc-read-journal")
                    .currentEventsByTag(TAG, Offset.noOffset())
                    .runWith(Sink.seq(), old)
                    .toCompletableFuture())
            .get(1)
            .offset();
  }
}
