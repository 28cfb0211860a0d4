package io.varve.backup;

import com.google.common.collect.HashBasedTable;
import com.google.common.collect.Table;
import com.google.common.primitives.Longs;
import io.varve.node.records.RestoreRecords;
import io.varve.proto.v1.RecordedEvent;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Records which logs in a target were restored from which, as one file {@code logs/LOG.ANCESTOR}
 * per ancestor. It holds the last position that they share; versions before 0.5 leave it empty.
 * Like revocations, these files outlive both logs' backups.
 */
public final class Lineage {

  static final String FOLDER = "logs";

  /** Stands for an unknown fork position. */
  private static final long UNLIMITED = Long.MAX_VALUE;

  /** By log and ancestor, the last position that they share. */
  private final Table<UUID, UUID, Long> forks = HashBasedTable.create();

  /** The files whose position is damaged or archived. */
  private final List<String> unreadable = new ArrayList<>();

  private Lineage() {}

  public static Lineage read(BackupTarget target) throws IOException {
    Lineage lineage = new Lineage();
    for (BackupTarget.Item item : target.list(FOLDER)) {
      String[] logs = item.name().substring(FOLDER.length() + 1).split("\\.", -1);
      Long position = item.bytes() == 0 || item.archived() ? null : position(target, item.name());
      if (position == null && item.bytes() != 0) {
        lineage.unreadable.add(target.storedName(item.name()));
      }
      lineage.forks.put(
          UUID.fromString(logs[0]),
          UUID.fromString(logs[1]),
          position == null ? UNLIMITED : position);
    }
    return lineage;
  }

  private static @Nullable Long position(BackupTarget target, String name) throws IOException {
    try {
      return Longs.tryParse(new String(target.read(name), StandardCharsets.UTF_8));
    } catch (BrokenBackupException e) {
      return null;
    }
  }

  /** Without a fork's position, a restore would replay the drops of an abandoned history. */
  void requireReadable() throws BrokenBackupException {
    if (!unreadable.isEmpty()) {
      throw new BrokenBackupException(problems().get(0));
    }
  }

  /** Describes each file that cannot be read. */
  List<String> problems() {
    return unreadable.stream()
        .map(file ->
            file
                + " is damaged or archived. It records where two histories fork: recover it, or"
                + " replace it with an empty file to replay the erasures and drops of both. In an"
                + " encrypted target, delete it instead, and repeat the other history's erasures and"
                + " revocations after the restore")
        .toList();
  }

  /** Records the ancestors named in a log's restore events. */
  static void note(BackupTarget target, UUID log, List<RecordedEvent> restores) throws IOException {
    Map<UUID, Long> known = read(target).forks.row(log);
    for (RecordedEvent event : restores) {
      Optional<RestoreRecords.Restored> restore =
          RestoreRecords.restored(event.getType(), event.getData());
      if (restore.isPresent()
          && known.getOrDefault(restore.get().logIdentity(), UNLIMITED) == UNLIMITED) {
        noteFork(target, log, restore.get().logIdentity(), restore.get().lastPosition());
      }
    }
  }

  static void noteFork(BackupTarget target, UUID log, UUID ancestor, long lastShared)
      throws IOException {
    target.write(
        FOLDER + "/" + log + "." + ancestor,
        Long.toString(lastShared).getBytes(StandardCharsets.UTF_8));
  }

  /**
   * The log itself and its ancestors, each with the last position that it shares with the log.
   * Follows links transitively: a point-in-time restore can drop records of earlier restores.
   */
  private Map<UUID, Long> ancestry(UUID log) {
    Map<UUID, Long> found = new HashMap<>(Map.of(log, UNLIMITED));
    Deque<UUID> next = new ArrayDeque<>(List.of(log));
    while (!next.isEmpty()) {
      UUID descendant = next.remove();
      forks
          .row(descendant)
          .forEach((ancestor, fork) -> {
            if (!found.containsKey(ancestor)) {
              next.add(ancestor);
            }
            found.merge(ancestor, Math.min(fork, found.get(descendant)), Math::min);
          });
    }
    return found;
  }

  /** Whether a log was restored from another, in any number of steps. */
  boolean descends(UUID log, UUID from) {
    return !log.equals(from) && ancestry(log).containsKey(from);
  }

  /** Whether two logs are the same, ancestor and descendant, or have a common ancestor. */
  public boolean related(UUID one, UUID other) {
    return sharedUpTo(one, other).isPresent();
  }

  /** The last position that two logs may have in common; empty if they are unrelated. */
  OptionalLong sharedUpTo(UUID one, UUID other) {
    Map<UUID, Long> ofOther = ancestry(other);
    return ancestry(one).entrySet().stream()
        .filter(common -> ofOther.containsKey(common.getKey()))
        .mapToLong(common -> Math.min(common.getValue(), ofOther.get(common.getKey())))
        .max();
  }
}
