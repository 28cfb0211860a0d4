package io.varve.backup;

import io.varve.node.restore.RestoreRecords;
import io.varve.proto.v1.RecordedEvent;
import io.varve.sources.SystemSource;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * Records which logs in a target were restored from which, as one empty file {@code
 * logs/LOG.ANCESTOR} per ancestor. Like revocations, these files outlive both logs' backups.
 */
public final class Lineage {
  private static final String FOLDER = "logs";

  private final Map<UUID, Set<UUID>> ancestors = new HashMap<>();

  private Lineage() {}

  public static Lineage read(BackupTarget target) throws IOException {
    Lineage lineage = new Lineage();
    for (BackupTarget.Item item : target.list(FOLDER)) {
      String[] logs = item.name().substring(FOLDER.length() + 1).split("\\.", -1);
      if (logs.length == 2 && Ids.isOne(logs[0]) && Ids.isOne(logs[1])) {
        lineage
            .ancestors
            .computeIfAbsent(UUID.fromString(logs[0]), log -> new HashSet<>())
            .add(UUID.fromString(logs[1]));
      }
    }
    return lineage;
  }

  /** Records the ancestors named in a log's restore events. */
  static void note(BackupTarget target, UUID log, List<RecordedEvent> events) throws IOException {
    Set<UUID> known = read(target).ancestorsOf(log);
    for (RecordedEvent event : events) {
      Optional<UUID> ancestor =
          RestoreRecords.restored(event.getType(), event.getData())
              .filter(restored -> event.getSource().equals(SystemSource.RESTORES.source()))
              .map(RestoreRecords.Restored::logIdentity);
      if (ancestor.isPresent() && !known.contains(ancestor.get())) {
        target.write(FOLDER + "/" + log + "." + ancestor.get(), new byte[0]);
      }
    }
  }

  /** Follows links transitively: a point-in-time restore can drop records of earlier restores. */
  private Set<UUID> ancestorsOf(UUID log) {
    Set<UUID> found = new HashSet<>();
    Deque<UUID> next = new ArrayDeque<>(List.of(log));
    while (!next.isEmpty()) {
      ancestors.getOrDefault(next.remove(), Set.of()).stream()
          .filter(found::add)
          .forEach(next::add);
    }
    return found;
  }

  /** Whether a log was restored from another, in any number of steps. */
  boolean descends(UUID log, UUID from) {
    return ancestorsOf(log).contains(from);
  }

  /** Whether two logs are the same, ancestor and descendant, or have a common ancestor. */
  public boolean related(UUID one, UUID other) {
    return one.equals(other)
        || descends(one, other)
        || descends(other, one)
        || !Collections.disjoint(ancestorsOf(one), ancestorsOf(other));
  }
}
