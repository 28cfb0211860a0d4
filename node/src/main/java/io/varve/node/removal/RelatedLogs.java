package io.varve.node.removal;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import io.varve.node.disk.NodeIdentity;
import io.varve.node.leader.LeaderContext;
import io.varve.node.records.MoveRecord;
import io.varve.node.records.RestoreRecords;
import io.varve.statemachine.CatalogEntry;
import io.varve.statemachine.LogCatalog;
import io.varve.statemachine.LogGoneException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Finds the logs that share history: an original and its exact copies. Thread-safe. */
public final class RelatedLogs {

  /** Stands for a log that the caller's token is not for. */
  private static final String HIDDEN = "(another log)";

  private final LeaderContext leader;
  private final Supplier<List<List<String>>> families;

  public RelatedLogs(LeaderContext leader) {
    this.leader = leader;
    // A copy arrives as a moved log does, so no other change adds a relative.
    this.families = MoveRecord.ALL.follow(leader.defaultLog(), moves -> scan(moves.toList()));
  }

  private List<List<String>> scan(List<MoveRecord> moves) {
    if (moves.stream().noneMatch(record -> record.move().getArrival() > 0)) {
      return List.of();
    }
    ListMultimap<UUID, String> byLineage = byLineage(leader.logs());
    moves.stream()
        .filter(record ->
            !record.move().getMovedTo().isEmpty() && !record.move().getLineage().isEmpty())
        .forEach(
            record -> byLineage.put(NodeIdentity.uuid(record.move().getLineage()), record.log()));
    return byLineage.asMap().values().stream()
        .map(names -> names.stream().distinct().toList())
        .filter(names -> names.size() > 1)
        .toList();
  }

  /** The names of all readable logs but the default one, which has no copies. */
  public static ListMultimap<UUID, String> byLineage(LogCatalog logs) {
    ListMultimap<UUID, String> names = ArrayListMultimap.create();
    for (CatalogEntry log : logs.all()) {
      lineage(logs, log).ifPresent(lineage -> names.put(lineage, log.name()));
    }
    return names;
  }

  static Optional<UUID> lineage(LogCatalog logs, CatalogEntry log) {
    try {
      return Optional.of(log)
          .filter(entry -> entry.isReadable() && !entry.isDefault())
          .map(logs::reader)
          .map(RestoreRecords::lineage);
    } catch (LogGoneException e) {
      // It was dropped or has moved meanwhile.
      return Optional.empty();
    }
  }

  /** Each set of two or more related logs, served here or moved away, of which one is served. */
  public List<List<String>> families() {
    return families.get().stream()
        .map(names -> names.stream().filter(this::exists).toList())
        .filter(names ->
            names.size() > 1 && names.stream().anyMatch(name -> leader.readable(name).isPresent()))
        .toList();
  }

  /** A log's relatives. */
  List<String> of(String log) {
    return families.get().stream()
        .filter(names -> names.contains(log))
        .flatMap(List::stream)
        .filter(name -> !name.equals(log) && exists(name))
        .toList();
  }

  private boolean exists(String log) {
    return leader.logs().find(log).filter(entry -> !entry.dropped()).isPresent();
  }

  /** Replaces the names that a caller may not learn. */
  public static List<String> shown(List<String> names, Predicate<String> visible) {
    return names.stream().map(name -> visible.test(name) ? name : HIDDEN).toList();
  }
}
