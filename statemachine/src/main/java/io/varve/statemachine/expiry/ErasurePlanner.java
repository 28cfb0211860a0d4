package io.varve.statemachine.expiry;

import io.varve.proto.replicated.v1.Erase;
import io.varve.proto.v1.Origin;
import io.varve.statemachine.FieldIndexes;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.Notice;
import io.varve.statemachine.SourcePage.ListedSource;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.store.write.EraseOperation;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Builds erase commands. */
public final class ErasurePlanner {
  /** Every node holds the records that one command rewrites in memory. */
  private static final long MAX_REWRITTEN_BYTES = 4 << 20;

  private ErasurePlanner() {}

  /**
   * A command, still to be stamped, and what it would erase.
   *
   * @param recordedMicros by position, when each of those events was recorded
   * @param origins the buffers that sent them, each with the highest erased number as its first,
   *     and all erased numbers as its voids
   */
  public record Plan(
      Erase.Builder command, SortedMap<Long, Long> recordedMicros, List<Origin> origins) {}

  /**
   * Divides ascending positions into steps of one command each; one empty step if there are none.
   *
   * @param ofFields whether the commands erase only fields
   */
  public static List<List<Long>> steps(LogReader log, List<Long> positions, boolean ofFields) {
    FieldIndexes indexes = log.indexes();
    List<List<Long>> steps = new ArrayList<>();
    int from = 0;
    int values = 0;
    long bytes = 0;
    for (int i = 0; i < positions.size(); i++) {
      if (i - from == EraseOperation.MAX_POSITIONS
          || values >= FieldIndexes.MAX_REMOVED_VALUES
          || bytes >= MAX_REWRITTEN_BYTES) {
        steps.add(positions.subList(from, i));
        from = i;
        values = 0;
        bytes = 0;
      }
      if ((ofFields || !indexes.all().isEmpty())
          && log.event(positions.get(i)) instanceof StoredEvent event) {
        values += indexes.countValues(event);
        bytes += ofFields ? event.size() : 0;
      }
    }
    steps.add(positions.subList(from, positions.size()));
    return steps;
  }

  /** Plans the erasure of the given positions, skipping those without an erasable event. */
  public static Plan plan(LogReader log, Collection<Long> positions) {
    SortedMap<Long, Long> recorded = new TreeMap<>();
    Erase.Builder erase = Erase.newBuilder();
    Map<List<String>, Origin.Builder> origins = new LinkedHashMap<>();
    List<Long> old = new ArrayList<>();
    for (long position : new TreeSet<>(positions)) {
      if (log.event(position) instanceof StoredEvent event
          && EraseOperation.canErase(event, log.formatLevel())) {
        recorded.put(position, event.recordedMicros());
        erase.addPositions(position);
        if (event.clientSequence() != StoredEvent.NO_ORIGIN) {
          origins
              .computeIfAbsent(
                  List.of(event.clientId(), event.bufferId()), any -> Origin.newBuilder())
              .setClientId(event.clientId())
              .setBufferId(event.bufferId())
              .setFirstSequence(event.clientSequence())
              .addVoids(event.clientSequence());
        }
        if (event.hasFirstFormat()) {
          old.add(position);
        }
      }
    }
    // Handle even and odd positions separately, so that adjacent ones are not merged.
    for (int parity : new int[] {0, 1}) {
      erase.addAllUnprovable(
          log.stretches(
              old.stream().filter(position -> position % 2 == parity).toList(), Long.MAX_VALUE));
    }
    return new Plan(erase, recorded, origins.values().stream().map(Origin.Builder::build).toList());
  }

  /**
   * The newest expired version of a source; 0 if there is none, or its last event is a notice that
   * covers it.
   */
  public static long uncoveredExpiredVersion(LogReader log, String source) {
    if (log.newestExpired(source) == 0) {
      return 0;
    }
    ListedSource newest = log.newest(source);
    for (long last = newest.version(); last > 0; last -= EraseOperation.MAX_POSITIONS) {
      long first = Math.max(1, last - EraseOperation.MAX_POSITIONS + 1);
      Set<Long> kept =
          log.kept(source, first, EraseOperation.MAX_POSITIONS).stream()
              .map(ListedSource::version)
              .collect(Collectors.toSet());
      for (long version = last; version >= first; version--) {
        if (!kept.contains(version)) {
          return version < newest.version()
                  && log.event(newest.lastPosition()) instanceof StoredEvent event
                  && Notice.covers(event, version)
              ? 0
              : version;
        }
      }
    }
    return 0;
  }
}
