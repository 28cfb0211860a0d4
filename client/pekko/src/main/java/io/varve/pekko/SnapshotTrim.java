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
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** The part of {@link TrimDeleted} for the snapshots' log. */
final class SnapshotTrim {
  private static final System.Logger LOG = System.getLogger(TrimDeleted.class.getName());

  /**
   * An entity's snapshots at a time.
   *
   * @param afterVersion the version before the oldest event that was part of one
   * @param sequenceNr that of the newest; 0 = there was none
   * @param mayHaveExpired whether any of the source's events are gone
   */
  private record Kept(long afterVersion, long sequenceNr, boolean mayHaveExpired) {}

  private record Part(long version, long sequenceNr) {}

  private SnapshotTrim() {}

  /**
   * Returns the sequence number of the snapshot that a restore to the cutoff would find; 0 = none,
   * or unknown. A dropped log looks like one that the token is not for.
   */
  static long newestAt(VarveClient log, String entity, Instant cutoff) {
    try {
      Kept kept = keptAt(log, entity, cutoff);
      // The rule that 0.8 advised expires a snapshot soon after the next one.
      return kept.sequenceNr() == 0 && kept.mayHaveExpired()
          ? keptAt(log, entity, Instant.MAX).sequenceNr()
          : kept.sequenceNr();
    } catch (LogNotFoundException | PermissionDeniedException e) {
      return 0;
    }
  }

  static void run(VarveClient log, Instant cutoff) {
    Map<String, Long> deletedUpTo = new HashMap<>();
    Set<String> estimated = new HashSet<>();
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
          record -> {
            deletedUpTo.merge(
                record.source(), DeletedSnapshot.of(record).orElseThrow().version(), Math::max);
            if (record.tombstone()) {
              estimated.add(record.source());
            } else {
              estimated.remove(record.source());
            }
          });
    } catch (LogNotFoundException | PermissionDeniedException e) {
      warn(
          "No snapshots are trimmed, nor events that they replace. If the application has any, the token needs the rights read and rules in %s: %s"
              .formatted(log.logName(), e.getMessage()));
      return;
    }
    List<String> blocked = new ArrayList<>();
    for (String entity : TrimDeleted.untrimmed(log, deletedUpTo)) {
      long upTo = keptAt(log, entity, cutoff).afterVersion();
      if (upTo > 0) {
        log.rules().trim(entity, upTo);
      }
      if (upTo < deletedUpTo.get(entity) && !estimated.contains(entity)) {
        blocked.add(entity);
      }
    }
    if (!blocked.isEmpty()) {
      warn(
          "%d entities, such as '%s', keep a snapshot that is older than deleted ones, so those are not trimmed. Let Pekko delete it too"
              .formatted(blocked.size(), blocked.get(0)));
    }
  }

  private static Kept keptAt(VarveClient log, String entity, Instant cutoff) {
    TreeMap<String, Part> keptByKey = new TreeMap<>();
    boolean hasGap = false;
    long last = 0;
    try (EventStream events =
        log.read(ReadOptions.builder().source(entity).tellMissing().build())) {
      for (Event event : events) {
        if (event.isMissing()) {
          hasGap = true;
          continue;
        }
        if (event.recorded().isAfter(cutoff)) {
          break;
        }
        last = event.version();
        Optional<DeletedSnapshot> deleted = DeletedSnapshot.of(event);
        if (Snapshots.hasState(event)) {
          keptByKey.put(
              event.key(),
              new Part(
                  event.version(), Snapshots.isWhole(event) ? Snapshots.sequenceNr(event) : 0));
        } else if (deleted.isPresent() && deleted.get().allEarlier()) {
          keptByKey.tailMap(event.key()).clear();
        } else if (deleted.isPresent()) {
          keptByKey.remove(event.key());
        }
      }
    }
    return new Kept(
        keptByKey.values().stream().mapToLong(part -> part.version() - 1).min().orElse(last),
        keptByKey.values().stream().mapToLong(Part::sequenceNr).max().orElse(0),
        hasGap);
  }

  static void warn(String message) {
    LOG.log(System.Logger.Level.WARNING, message);
  }
}
