package io.varve.pekko;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.varve.client.Event;
import io.varve.client.EventStream;
import io.varve.client.FieldErasureNotice;
import io.varve.client.Filter;
import io.varve.client.Paged;
import io.varve.client.ReadOptions;
import io.varve.client.SourceState;
import io.varve.client.VarveClient;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Frees the disk space of the events and snapshots that Pekko has deleted. It needs the rights read
 * and rules in both logs.
 */
public final class TrimDeleted {
  private TrimDeleted() {}

  /**
   * Trims the logs of the application's configuration.
   *
   * @param args the minimum age of the deletions, such as {@code 7d}; optionally, the path of the
   *     configuration block, by default {@code varve.pekko}
   */
  public static void main(String[] args) {
    if (args.length < 1 || args.length > 2 || !args[0].matches("\\d{1,9}[smhd]")) {
      System.err.println(
          "usage: TrimDeleted MIN_AGE [CONFIG_PATH], with an age in s, m, h or d, such as 7d");
      System.exit(2);
    }
    Duration minAge = ConfigFactory.parseMap(Map.of("MIN_AGE", args[0])).getDuration("MIN_AGE");
    long events =
        run(ConfigFactory.load(), args.length > 1 ? args[1] : Settings.DEFAULT_PATH, minAge);
    System.out.println("trimmed " + events + " events");
  }

  /**
   * Trims the events and snapshots of all deletions that are at least {@code minAge} old. Blocks,
   * and is safe to repeat, also while the application runs. Logs a warning for what it cannot trim,
   * such as events whose snapshot was discarded.
   *
   * @param path the configuration block, such as {@code varve.pekko}
   * @return how many of the entities' events it has removed
   * @throws io.varve.client.VarveException if a call fails
   */
  public static long run(Config config, String path, Duration minAge) {
    if (minAge.isNegative()) {
      throw new IllegalArgumentException("minAge must not be negative: " + minAge);
    }
    return until(config, path, Instant.now().minus(minAge));
  }

  /** Trims the deletions that were recorded until a time. */
  static long until(Config config, String path, Instant cutoff) {
    String journalId = path + ".journal";
    Config journal = config.getConfig(journalId);
    try (VarveClient log = Settings.newClient(config, journalId, journal)) {
      VarveClient snapshots = log.log(Settings.snapshotLog(journalId, journal));
      long events = trimEvents(log, snapshots, cutoff);
      SnapshotTrim.run(snapshots, cutoff);
      return events;
    }
  }

  /** Reads the records and lists the sources once, so that an entity without work costs no call. */
  private static long trimEvents(VarveClient log, VarveClient snapshots, Instant cutoff) {
    Map<String, DeletedEvents> deletions = new HashMap<>();
    Map<String, Long> upTo = new HashMap<>();
    forEachRecord(
        log,
        DeletedEvents.TYPE,
        cutoff,
        record -> {
          if (record.source().startsWith(DeletedEvents.PREFIX)) {
            String entity = record.source().substring(DeletedEvents.PREFIX.length());
            DeletedEvents deleted = DeletedEvents.of(record);
            deletions.put(entity, deleted);
            upTo.put(entity, deleted.deleted());
            upTo.put(record.source(), record.version() - 1);
          }
        });
    // An entity starts empty only if a notice names the last of its missing events. A restore
    // replaces the notice, and names only those events that are left.
    forEachRecord(
        log,
        Store.NOTICE,
        Instant.MAX,
        notice -> {
          DeletedEvents deleted = deletions.get(notice.source());
          // After a field erasure, only a later snapshot replaces the events.
          boolean isNeeded =
              deleted != null
                  && deleted.replaced() < notice.version()
                  && FieldErasureNotice.of(notice).isPresent();
          upTo.computeIfPresent(
              notice.source(),
              (entity, version) -> isNeeded || version < notice.version() ? 0 : version);
        });
    long events = 0;
    List<String> withoutSnapshot = new ArrayList<>();
    for (String source : untrimmed(log, upTo)) {
      DeletedEvents deleted = deletions.getOrDefault(source, DeletedEvents.NONE);
      if (deleted.replaced() > deleted.discarded()
          && SnapshotTrim.newestAt(snapshots, source, cutoff) < deleted.replaced()) {
        withoutSnapshot.add(source);
      } else {
        long trimmed = log.rules().trim(source, upTo.get(source));
        events += JournalEvents.isEntity(source) ? trimmed : 0;
      }
    }
    if (!withoutSnapshot.isEmpty()) {
      SnapshotTrim.warn(
          "%d entities, such as '%s', keep their deleted events until the log %s has a snapshot of the minimum age that replaces them"
              .formatted(withoutSnapshot.size(), withoutSnapshot.get(0), snapshots.logName()));
    }
    return events;
  }

  /** Visits the events of a type that were recorded until a time, oldest first. */
  static void forEachRecord(VarveClient log, String type, Instant cutoff, Consumer<Event> visitor) {
    try (EventStream records =
        log.read(ReadOptions.builder().filter(Filter.types(type)).tellMissing().build())) {
      for (Event record : records) {
        if (record.isMissing()) {
          continue;
        }
        if (record.recorded().isAfter(cutoff)) {
          return;
        }
        visitor.accept(record);
      }
    }
  }

  /** Lists the sources that still have events up to their given versions. */
  static List<String> untrimmed(VarveClient log, Map<String, Long> upTo) {
    try (Paged<SourceState> sources = log.listSources("")) {
      return sources.stream()
          .filter(source -> source.expiredUpToVersion() < upTo.getOrDefault(source.source(), 0L))
          .map(SourceState::source)
          .toList();
    }
  }
}
