package io.varve.pekko;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigValueFactory;
import io.varve.client.ErasedFields;
import io.varve.client.Erasures;
import io.varve.client.Event;
import io.varve.client.EventStream;
import io.varve.client.Filter;
import io.varve.client.ReadOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.persistence.jdbc.query.JdbcReadJournalProvider;
import org.apache.pekko.persistence.journal.Tagged;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Copies journals of pekko-persistence-jdbc, on H2, whose queries omit something. The expected
 * values come from what the tests wrote, because that plugin's own recovery ends at gaps too.
 */
@Tag("integration")
class CopyIntegrityTest extends OnOneNode {
  private static final int BATCH = 20;

  private static final String SHARED_POOL =
      """
      jdbc-journal.use-shared-db = slick
      jdbc-snapshot-store.use-shared-db = slick
      jdbc-read-journal.use-shared-db = slick
      pekko-persistence-jdbc.shared-databases.slick = ${h2}
      """;

  private static final String LEGACY_WITH_OWN_POOLS =
      """
      jdbc-journal { slick = ${h2}, dao = org.apache.pekko.persistence.jdbc.journal.dao.legacy.ByteArrayJournalDao }
      jdbc-snapshot-store { slick = ${h2}, dao = org.apache.pekko.persistence.jdbc.snapshot.dao.legacy.ByteArraySnapshotDao }
      jdbc-read-journal { slick = ${h2}, dao = org.apache.pekko.persistence.jdbc.query.dao.legacy.ByteArrayReadJournalDao }
      """;

  record Paid(String payee) implements Account.Json {}

  /** Jackson reads the note, but does not write it. */
  static final class Noted implements Account.Json {
    @JsonProperty int amount = 1;

    @JsonProperty(access = JsonProperty.Access.WRITE_ONLY)
    String note = "";

    @Override
    public boolean equals(Object other) {
      return other instanceof Noted noted && amount == noted.amount && note.equals(noted.note);
    }

    @Override
    public int hashCode() {
      return amount;
    }
  }

  /** Takes its event adapters from a journal that has none. */
  public static final class QueriesWithoutAdapters extends JdbcReadJournalProvider {
    public QueriesWithoutAdapters(ExtendedActorSystem system, Config config, String path) {
      super(
          system,
          config.withValue(
              "write-plugin", ConfigValueFactory.fromAnyRef("pekko.persistence.journal.inmem")),
          path);
    }
  }

  private Path ids;
  private Path tags;
  private String url;
  private Connection database;
  private String plugins;
  private ActorSystem old;

  @BeforeEach
  void createDatabase(@TempDir Path directory) throws IOException, SQLException {
    ids = Files.createFile(directory.resolve("ids.txt"));
    tags = Files.writeString(directory.resolve("tags.txt"), "t");
    url = "jdbc:h2:mem:" + UUID.randomUUID();
    database = DriverManager.getConnection(url);
  }

  @AfterEach
  void closeDatabase() throws SQLException {
    database.close();
  }

  private void startOld() throws SQLException {
    startOld("h2-create-schema.sql", SHARED_POOL);
  }

  private void startOld(String schema, String settings) throws SQLException {
    sql("RUNSCRIPT FROM 'classpath:/schema/h2/" + schema + "'");
    plugins =
        """
        h2 { profile = "slick.jdbc.H2Profile$", db { url = "%1$s", driver = org.h2.Driver } }
        jdbc-journal.replayBatchSize = %2$d
        jdbc-read-journal { max-buffer-size = %2$d, refresh-interval = 20ms }
        jdbc-read-journal.journal-sequence-retrieval { query-delay = 20ms, ask-timeout = 1m }
        varve.pekko.copy {
          journal = jdbc-journal, snapshot-store = jdbc-snapshot-store, query = jdbc-read-journal
          persistence-ids-file = "%3$s", tags-file = "%4$s"
        }
        """
                .formatted(url, BATCH, ids, tags)
            + settings;
    old =
        start(
            plugins
                + "pekko.persistence { journal.plugin = jdbc-journal, snapshot-store.plugin = jdbc-snapshot-store }");
  }

  /** Quotes the lower-case names, as the plugin's schema does. */
  private void sql(String... statements) throws SQLException {
    try (Statement statement = database.createStatement()) {
      for (String text : statements) {
        statement.execute(
            text.replaceAll("('[^']*')|\\b([a-z_]+)\\b", "$1\"$2\"").replace("\"\"", ""));
      }
    }
  }

  /** Writes the events 1 to {@code count}, and gives some the tag {@code t}. */
  private Entity write(String id, int count, IntPredicate isTagged) {
    Entity entity = new Entity(old, id);
    entity.persist(
        IntStream.rangeClosed(1, count)
            .mapToObj(n -> new Tagged(n + ",", isTagged.test(n) ? Set.of("t") : Set.<String>of()))
            .toArray());
    return entity;
  }

  private static String state(int count, IntPredicate isPresent) {
    return IntStream.rangeClosed(1, count)
        .filter(isPresent)
        .mapToObj(n -> n + ",")
        .collect(joining());
  }

  private CopyJournal.Result copy(String more) {
    return CopyJournal.run(ConfigFactory.load(config(plugins + more)), "varve.pekko");
  }

  private CopyJournal.Result copy(String more, BiFunction<String, Object, Set<String>> tagger) {
    return CopyJournal.run(ConfigFactory.load(config(plugins + more)), "varve.pekko", tagger);
  }

  private List<Long> versionsWithTag(String tag) {
    try (EventStream events =
        log.read(ReadOptions.builder().filter(Filter.tags(tag)).tellMissing().build())) {
      return events.stream().filter(event -> !event.isMissing()).map(Event::version).toList();
    }
  }

  @Test
  void copiesAllEventsAroundGaps() throws SQLException {
    startOld();
    int count = 340;
    Map<String, IntPredicate> gaps =
        Map.of(
            "start", n -> n <= 300,
            "pair", n -> n == 30 || n == 31,
            "singles", n -> n % 7 == 0,
            "wide", n -> n > BATCH && n <= 320,
            "end", n -> n > 25,
            "everywhere", n -> n <= 3 || (n > 50 && n <= 290) || n > 335);
    long events = 0;
    for (String name : gaps.keySet()) {
      write(name, count, n -> false);
      write(name + "-tagged", count, n -> n == 330);
      write(name + "-snapshot", count, n -> false).snapshot();
      int[] absent = IntStream.rangeClosed(1, count).filter(gaps.get(name)).toArray();
      events += 3L * (count - absent.length);
      String rows =
          " WHERE persistence_id LIKE '%s%%' AND sequence_number IN (%s)"
              .formatted(
                  name, IntStream.of(absent).mapToObj(Integer::toString).collect(joining(",")));
      // The plugin's deletions also keep the row with the highest sequence number.
      sql(
          "UPDATE event_journal SET deleted = TRUE" + rows,
          "DELETE FROM event_journal" + rows + " AND sequence_number < " + count);
    }

    assertThat(copy("").events()).isEqualTo(events);

    ActorSystem system = start("");
    gaps.forEach((name, gap) -> {
      for (String id : List.of(name, name + "-tagged", name + "-snapshot")) {
        Entity entity = new Entity(system, id);
        assertThat(entity.state())
            .as(id)
            .isEqualTo(state(count, id.endsWith("-snapshot") ? n -> true : gap.negate()));
        assertThat(entity.lastSequenceNr()).as(id).isEqualTo(count);
      }
    });
    assertThat(versionsWithTag("t")).hasSize(5).containsOnly(330L);
  }

  @Test
  void copiesEntitiesAndTagsThatTheListsOmit() throws SQLException, IOException {
    startOld();
    Files.writeString(tags, "");
    write("tagged", 3, n -> n == 2);
    write("deleted", 3, n -> false).deleteEvents(3);
    write("only-snapshot", 3, n -> false).snapshot();
    sql("DELETE FROM event_journal WHERE persistence_id = 'only-snapshot'");

    assertThat(copy("").entities()).isEqualTo(3);

    assertThat(versionsWithTag("t")).containsExactly(2L);
    assertThat(log.version("deleted")).isEqualTo(3);
    assertThat(new Entity(start(""), "only-snapshot").state()).isEqualTo("1,2,3,");
  }

  @Tag("legacy-schema")
  @Test
  void copiesATagWhoseQueryEndsEarly() throws SQLException {
    startOld("h2-create-schema-legacy.sql", LEGACY_WITH_OWN_POOLS);
    // The legacy query selects with LIKE, filters the batch, and takes a short one for the last.
    new Entity(old, "a")
        .persist(
            IntStream.rangeClosed(1, 3 * BATCH)
                .mapToObj(n -> new Tagged(n, n % 2 == 0 ? Set.of("t", "even") : Set.of("tt")))
                .toArray());

    copy("");

    assertThat(versionsWithTag("t")).hasSize(30).isEqualTo(versionsWithTag("even"));
    assertThat(versionsWithTag("tt")).hasSize(30);
  }

  @Test
  void copiesManifestsThatQueriesOmit() throws SQLException {
    startOld();
    write("a", 2, n -> n == 2);
    sql("UPDATE event_journal SET adapter_manifest = 'v1'");

    copy("jdbc-read-journal.class = \"" + QueriesWithoutAdapters.class.getName() + "\"");

    try (EventStream events = log.read(ReadOptions.builder().source("a").build())) {
      assertThat(events.stream().map(e -> Payloads.metadata(e).path("adapterManifest").asString()))
          .containsExactly("v1", "v1");
    }
  }

  @Test
  void writesNoPlaceholderForAnEventThatOnlyTheQueryLacks() throws SQLException {
    startOld();
    write("a", 6, n -> n == 4);
    for (int absent : List.of(1, 3, 5, 6)) {
      sql(
          "DROP TABLE IF EXISTS replica",
          "CREATE TABLE replica AS SELECT * FROM event_journal WHERE sequence_number <> " + absent);
      assertThatThrownBy(() -> copy("jdbc-read-journal.tables.event_journal.tableName = replica"))
          .hasMessageContaining("jdbc-journal has event " + absent + " of 'a'");
    }

    copy("");

    assertThat(new Entity(start(""), "a").state()).isEqualTo("1,2,3,4,5,6,");
  }

  @Test
  void failsIfATagsQueryOmitsAnEvent() throws SQLException {
    startOld();
    write("untagged", 1, n -> true);
    write("by-tagger", 1, n -> true);
    sql("CREATE TABLE no_tags AS SELECT * FROM event_tag WHERE FALSE");

    assertThatThrownBy(() ->
            copy(
                "jdbc-read-journal.tables.event_tag.tableName = no_tags",
                (id, _) -> id.equals("by-tagger") ? Set.of("t") : Set.of()))
        .hasMessageContaining("event 1 of 'untagged' lacks the tag t")
        .hasMessageContaining("event 1 of 'by-tagger' lacks its offset");
  }

  @Test
  void failsIfAnEntityWouldRecoverAnotherState() throws SQLException {
    startOld();
    new Entity(old, "lossy").persist(new Noted());
    write("two-writers", 3, n -> false);
    Entity harmless = write("before-snapshot", 3, n -> false);
    harmless.snapshot();
    harmless.persist("4,");
    sql(
        "UPDATE event_journal SET event_payload = X'%s' WHERE persistence_id = 'lossy'"
            .formatted(HexFormat.of().formatHex("{\"amount\":1,\"note\":\"x\"}".getBytes(UTF_8))),
        "UPDATE event_journal SET writer = 'second' WHERE sequence_number = 2");

    assertThatThrownBy(() -> copy(""))
        .hasMessageContaining("event 1 of 'lossy' differs")
        .hasMessageContaining("event 3 of 'two-writers' is from a former writer")
        .hasMessageNotContaining("before-snapshot");
    assertThatThrownBy(() -> copy("jdbc-journal.replay-filter.mode = warn"))
        .hasMessageContaining("'lossy'")
        .hasMessageNotContaining("two-writers");
  }

  @Test
  void failsIfTheJournalRepeatsOrLacksASequenceNumber() throws SQLException {
    startOld();
    write("repeated", 3, n -> false);
    write("behind", 3, n -> false);
    sql(
        "CREATE TABLE other AS SELECT * FROM event_journal",
        "INSERT INTO other SELECT * FROM other WHERE persistence_id = 'repeated' AND sequence_number = 2",
        "DELETE FROM other WHERE persistence_id = 'behind' AND sequence_number = 3");

    String onlyTheJournal =
        """
        jdbc-journal.tables.event_journal.tableName = other
        jdbc-read-journal.tables.event_journal.tableName = event_journal
        """;
    assertThatThrownBy(() -> copy(onlyTheJournal))
        .hasMessageContaining("event 2 of 'repeated' is there twice")
        .hasMessageContaining("event 3 of 'behind' is in the read journal, but not in the journal");
  }

  @Test
  void failsIfTheJournalIsEmptyOrChanges() throws SQLException {
    startOld();
    assertThatThrownBy(() -> copy("")).hasMessageContaining("jdbc-journal has no entity");

    write("a", 2, n -> false);
    write("b", 2, n -> false);
    AtomicBoolean isRunning = new AtomicBoolean(true);
    assertThatThrownBy(() ->
            copy(
                "",
                (_, _) -> {
                  if (isRunning.getAndSet(false)) {
                    write("late", 1, n -> false);
                  }
                  return Set.of();
                }))
        .hasMessageContaining("'late' is at sequence number 1 there, and at 0 here");

    sql("DELETE FROM event_journal WHERE persistence_id = 'b'");
    assertThatThrownBy(() -> copy("", (id, _) -> id.equals("a") ? Set.of("new") : Set.of()))
        .hasMessageContaining("'b' is at sequence number 0 there, and at 2 here")
        .hasMessageContaining("event 1 of 'a' lacks the tag new");
  }

  @Test
  void furtherRunFindsLostEventsInACopyThatIsInUse() throws SQLException {
    startOld();
    List<String> intact = List.of("continued", "deleted", "trimmed", "erased", "idle");
    intact.forEach(id -> write(id, 3, n -> true));
    new Entity(old, "redacted").persist(new Tagged(new Paid("Ada"), Set.of("t")));
    List<String> damaged = List.of("lost", "lost-then-expired");
    damaged.forEach(id -> write(id, 60, n -> false).snapshot());
    write("omitted", 3, n -> false).deleteEvents(3);
    // Hiding rows gives the placeholders that release 0.9 wrote after the gap.
    sql(
        "DELETE FROM event_journal WHERE sequence_number IN (30, 31)",
        "CREATE TABLE hidden AS SELECT * FROM event_journal WHERE sequence_number > 41 OR persistence_id = 'omitted'",
        "DELETE FROM event_journal WHERE ordering IN (SELECT ordering FROM hidden)");
    CopyJournal.Result first = copy("");

    ActorSystem system = start("");
    for (String id : List.of("continued", "lost")) {
      Entity entity = new Entity(system, id);
      entity.persist(new Tagged("new", Set.of("t")));
      entity.snapshot();
    }
    new Entity(system, "omitted").persist(1, 2, 3, 4);
    new Entity(system, "deleted").deleteAll();
    log.rules().trim("trimmed", 2);
    erase(log, "erased");
    log.erasures()
        .eraseFields(
            new Erasures.Selection.Source("redacted"), ErasedFields.data("/payee"), "test");

    CopyJournal.Result second = copy("");
    assertThat(second.offset()).isEqualTo(first.offset());
    assertThat(second.events()).isEqualTo(first.events() - 5);

    log.rules().trim("lost-then-expired", 60);
    sql("INSERT INTO event_journal SELECT * FROM hidden");
    long head = log.head().position();
    assertThatThrownBy(() -> copy(""))
        .hasMessageContaining("'lost' lacks 19 of its events from sequence number 42 to 60")
        .hasMessageContaining(
            "event 32 of 'lost-then-expired' follows a gap, and may have been lost")
        .hasMessageContaining("'omitted' is at sequence number 3 there, but was copied up to 0")
        .hasMessageNotContainingAny(
            intact.stream().map(id -> "'" + id + "'").toArray(String[]::new))
        .hasMessageNotContaining("redacted");
    assertThat(log.head().position()).isEqualTo(head);
  }
}
