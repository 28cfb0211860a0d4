package io.varve.pekko;

import com.typesafe.config.Config;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.query.Offset;

/**
 * Reads from the tables of pekko-persistence-jdbc what Pekko's interfaces omit: all entities, all
 * tags, and the tags of an event. Its calls block. Thread-safe.
 */
final class JdbcTables {
  /** An event's tags, and its offset in their queries. */
  record Tags(Set<String> names, Offset offset) {}

  private static final String PACKAGE = "org.apache.pekko.persistence.jdbc.";
  private static final String LEGACY_JOURNAL = "legacy_journal";

  /** Each of the plugin's own DAOs, with its key under {@code tables}. */
  private static final Map<String, String> TABLES =
      Map.of(
          PACKAGE + "journal.dao.DefaultJournalDao", "event_journal",
          PACKAGE + "journal.dao.legacy.ByteArrayJournalDao", LEGACY_JOURNAL,
          PACKAGE + "snapshot.dao.DefaultSnapshotDao", "snapshot",
          PACKAGE + "snapshot.dao.legacy.ByteArraySnapshotDao", "legacy_snapshot");

  private record Table(JdbcDatabase database, Config settings) {
    static Table of(ActorSystem system, Config plugin) {
      return new Table(
          new JdbcDatabase(system, plugin), plugin.getConfig("tables." + tableKey(plugin)));
    }

    String name() {
      return database.table(settings);
    }

    String column(String key) {
      return database.column(settings, key);
    }

    void forEachDistinct(String key, Consumer<String> action) {
      database.query(
          "SELECT DISTINCT %1$s FROM %2$s WHERE %1$s IS NOT NULL".formatted(column(key), name()),
          row -> action.accept(row.getString(1)));
    }
  }

  private final Table events;
  private final Optional<Table> snapshots;
  private final Table tags;
  private final String tagColumn;

  /** The legacy schema has all of an event's tags in one column. */
  private final Function<String, List<String>> split;

  private final String tagsOfEvents;

  /** The journal's tables must be {@linkplain #areKnown known}. */
  JdbcTables(ActorSystem system, Config journal, Config snapshotStore) {
    events = Table.of(system, journal);
    snapshots =
        Optional.of(snapshotStore).filter(JdbcTables::areKnown).map(s -> Table.of(system, s));
    String from;
    if (tableKey(journal).equals(LEGACY_JOURNAL)) {
      String separator = journal.getString("tagSeparator");
      tags = events;
      tagColumn = "tags";
      split = text -> text.isEmpty() ? List.of() : List.of(text.split(separator));
      from = events.name() + " e";
    } else {
      tags = new Table(events.database(), journal.getConfig("tables.event_tag"));
      tagColumn = "tag";
      split = List::of;
      from = "%s e JOIN %s t ON %s".formatted(events.name(), tags.name(), tagKey(events, tags));
    }
    tagsOfEvents =
        "SELECT e.%1$s, e.%2$s, %3$s FROM %4$s WHERE e.%5$s = ? AND e.%1$s BETWEEN ? AND ? AND %3$s IS NOT NULL"
            .formatted(
                events.column("sequenceNumber"),
                events.column("ordering"),
                tags.column(tagColumn),
                from,
                events.column("persistenceId"));
  }

  /** The join that the plugin's own queries use. Its version 2 can key tags by sequence number. */
  private static String tagKey(Table events, Table tags) {
    String legacy = "legacy-tag-key";
    if (!tags.settings().hasPath(legacy) || tags.settings().getBoolean(legacy)) {
      return "t.%s = e.%s".formatted(tags.column("eventId"), events.column("ordering"));
    }
    return Stream.of("persistenceId", "sequenceNumber")
        .map(key -> "t.%s = e.%s".formatted(tags.column(key), events.column(key)))
        .collect(Collectors.joining(" AND "));
  }

  /** Whether a plugin is of pekko-persistence-jdbc, and has one of that library's schemas. */
  static boolean areKnown(Config plugin) {
    return plugin.hasPath("dao") && TABLES.containsKey(plugin.getString("dao"));
  }

  private static String tableKey(Config plugin) {
    return TABLES.get(plugin.getString("dao"));
  }

  /** Includes the entities that have only deleted events, or only a snapshot. */
  void forEachPersistenceId(Consumer<String> action) {
    events.forEachDistinct("persistenceId", action);
    snapshots.ifPresent(table -> table.forEachDistinct("persistenceId", action));
  }

  /** May visit a tag more than once. */
  void forEachTag(Consumer<String> action) {
    tags.forEachDistinct(tagColumn, text -> split.apply(text).forEach(action));
  }

  /** The tags of an entity's events within two sequence numbers, by sequence number. */
  Map<Long, Tags> tags(String persistenceId, long from, long to) {
    Map<Long, Tags> found = new HashMap<>();
    events
        .database()
        .query(
            tagsOfEvents,
            row -> {
              Offset offset = Offset.sequence(row.getLong(2));
              found
                  .computeIfAbsent(row.getLong(1), _ -> new Tags(new HashSet<>(), offset))
                  .names()
                  .addAll(split.apply(row.getString(3)));
            },
            persistenceId,
            from,
            to);
    return found;
  }
}
