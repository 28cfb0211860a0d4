package io.varve.pekko;

import io.varve.client.Event;
import io.varve.client.EventStream;
import io.varve.client.LogNotFoundException;
import io.varve.client.PermissionDeniedException;
import io.varve.client.ReadOptions;
import io.varve.client.Rule;
import io.varve.client.VarveClient;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** The part of {@link TrimDeleted} for the snapshots' log. */
final class SnapshotTrim {
  private static final System.Logger LOG = System.getLogger(TrimDeleted.class.getName());

  private SnapshotTrim() {}

  static void run(VarveClient log, Instant cutoff) {
    Map<String, Long> deletedUpTo = new HashMap<>();
    try {
      if (log.rules().list().stream().anyMatch(Rule::newestPerKey)) {
        warn(
            "A rule of the log %s expires deleted snapshots within minutes, which a point-in-time restore may need. Remove it"
                .formatted(log.logName()));
      }
      TrimDeleted.forEachRecord(
          log,
          DeletedSnapshot.TYPE,
          cutoff,
          record ->
              deletedUpTo.merge(
                  record.source(), DeletedSnapshot.of(record).orElseThrow().version(), Math::max));
    } catch (LogNotFoundException | PermissionDeniedException e) {
      warn(
          "No snapshots are trimmed. If the application has any, the token needs the rights read and rules in %s: %s"
              .formatted(log.logName(), e.getMessage()));
      return;
    }
    List<String> blocked = new ArrayList<>();
    for (String entity : TrimDeleted.untrimmed(log, deletedUpTo)) {
      long upTo = beforeFirstKept(log, entity, cutoff);
      if (upTo > 0) {
        log.rules().trim(entity, upTo);
      }
      if (upTo < deletedUpTo.get(entity)) {
        blocked.add(entity);
      }
    }
    if (!blocked.isEmpty()) {
      warn(
          "%d entities, such as '%s', keep a snapshot that is older than deleted ones, so those are not trimmed. Let Pekko delete it too"
              .formatted(blocked.size(), blocked.get(0)));
    }
  }

  /** Returns the version before the oldest event that was part of a snapshot at the cutoff. */
  private static long beforeFirstKept(VarveClient log, String entity, Instant cutoff) {
    TreeMap<String, Long> keptByKey = new TreeMap<>();
    long last = 0;
    try (EventStream events =
        log.read(ReadOptions.builder().source(entity).tellMissing().build())) {
      for (Event event : events) {
        if (event.isMissing()) {
          continue;
        }
        if (event.recorded().isAfter(cutoff)) {
          break;
        }
        last = event.version();
        Optional<DeletedSnapshot> deleted = DeletedSnapshot.of(event);
        if (Snapshots.hasState(event)) {
          keptByKey.put(event.key(), event.version());
        } else if (deleted.isPresent() && deleted.get().allEarlier()) {
          keptByKey.tailMap(event.key()).clear();
        } else if (deleted.isPresent()) {
          keptByKey.remove(event.key());
        }
      }
    }
    return keptByKey.isEmpty() ? last : Collections.min(keptByKey.values()) - 1;
  }

  private static void warn(String message) {
    LOG.log(System.Logger.Level.WARNING, message);
  }
}
