package io.varve.node.restore;

import com.google.common.base.Verify;
import com.google.common.collect.Iterables;
import com.google.common.collect.SetMultimap;
import com.google.common.collect.TreeMultimap;
import io.varve.node.records.CommandFactory;
import io.varve.node.records.RawRecord;
import io.varve.node.records.RecordJson;
import io.varve.node.records.SystemRecords;
import io.varve.node.restore.Replay.Withdrawn;
import io.varve.proto.features.Capability;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.Share;
import io.varve.proto.v1.ShareAccess;
import io.varve.sources.LogNames;
import io.varve.sources.SystemSource;
import io.varve.statemachine.EventCursor;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.StoredShares;
import io.varve.statemachine.core.StoreCore;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/**
 * Reduces each share of a restored store to the least access that it had afterwards, in its own log
 * or one of the same lineage. Not thread-safe.
 */
final class WithdrawalReplay {
  /** A share record. It needs its time, because a restore reuses positions. */
  private record RecordId(long position, long recordedMicros) {}

  private record Link(RecordId replaced, RecordId by, int access) {}

  /**
   * A current share.
   *
   * @param leastAccess since a link's history forked from the restored one. A reduction to this has
   *     been applied before, and the share may have been raised again
   */
  private record Restored(Share share, int leastAccess) {}

  private static final SystemRecords<List<Link>> LINKS =
      new SystemRecords<>(
          SystemSource.WITHDRAWALS.source(),
          SystemRecords.OnMalformed.SKIP,
          event ->
              Optional.of(
                  RecordJson.read(event.data())
                      .required("links")
                      .valueStream()
                      .map(WithdrawalReplay::link)
                      .toList()));

  private static final int SHARES_PER_APPEND = 1_000;

  private final StoreCore core;
  private final OfflineCommands commands;
  private final LogLineages logs;
  private final List<Withdrawn> withdrawn = new ArrayList<>();
  private final Set<String> toReview = new TreeSet<>();

  WithdrawalReplay(StoreCore core, LogLineages logs) {
    this.logs = logs;
    this.core = core;
    this.commands = new OfflineCommands(core);
  }

  private static Link link(JsonNode numbers) {
    return new Link(
        new RecordId(numbers.required(0).asLong(), numbers.required(1).asLong()),
        new RecordId(numbers.required(2).asLong(), numbers.required(3).asLong()),
        numbers.required(4).asInt());
  }

  /** Stores a later withdrawal, unless the store has it or predates shares. */
  void add(NewEvent record) {
    LogReader log = core.reader();
    if (Capability.SHARES.isIn(log.formatLevel())
        && log.newestOfKey(record.getSource(), record.getKey()) == 0) {
      commands.apply(CommandFactory.append(Append.newBuilder().addEvents(record), Instant.now()));
    }
  }

  /** Applies all stored records, and returns the shares that they withdraw or reduce. */
  List<Withdrawn> finish() {
    SetMultimap<String, String> families = TreeMultimap.create();
    for (String from : logs.known()) {
      logs.reachedFrom(from, Optional.empty()).forEach(name -> families.put(name, from));
    }
    List<String> unknown =
        logs.unknown().stream().filter(name -> links(name).findAny().isPresent()).toList();
    for (String name : families.keySet()) {
      LogReader log = logs.find(name).orElseThrow();
      boolean mayHaveCopiedShares = !LogNames.isDefault(name) && log.sharesFrom().isPresent();
      reduce(name, log, families.get(name), mayHaveCopiedShares ? unknown : List.of());
    }
    return List.copyOf(withdrawn);
  }

  List<String> toReview() {
    return List.copyOf(toReview);
  }

  /** Keys sort by the replacing position, so each link follows the one that leads to it. */
  private Stream<Link> links(String log) {
    return LINKS.all(core.reader(), log + " ").flatMap(List::stream);
  }

  /**
   * Applies other logs' links only if they may share history with this one: a Raft entry can give
   * shares in many logs at the same position and time.
   */
  private void reduce(String name, LogReader log, Set<String> family, List<String> unknown) {
    Map<Share, Integer> reduced = new LinkedHashMap<>();
    for (String other : Iterables.concat(family, unknown)) {
      collect(log, links(other), reduced);
    }
    if (!reduced.isEmpty()
        || family.stream()
            .flatMap(this::links)
            .anyMatch(link ->
                link.access < ShareAccess.SHARE_ACCESS_READ_AND_APPEND_VALUE
                    && find(log, link.by).isEmpty())) {
      toReview.add(name);
    }
    append(name, log, reduced);
  }

  /** Adds to {@code reduced} the least access to which one log's links lead each share. */
  private static void collect(LogReader log, Stream<Link> links, Map<Share, Integer> reduced) {
    // For each record that the log lacks, the restored share that it succeeds.
    Map<RecordId, Restored> successors = new HashMap<>();
    links
        .filter(link -> find(log, link.by).isEmpty())
        .forEachOrdered(link -> {
          Restored restored =
              find(log, link.replaced)
                  .flatMap(record -> follow(log, record))
                  .orElse(successors.get(link.replaced));
          if (restored != null) {
            successors.put(link.by, restored);
            if (link.access < restored.leastAccess) {
              reduced.merge(restored.share, link.access, Math::min);
            }
          }
        });
  }

  private void append(String name, LogReader log, Map<Share, Integer> reduced) {
    for (List<Map.Entry<Share, Integer>> some :
        Iterables.partition(reduced.entrySet(), SHARES_PER_APPEND)) {
      Append.Builder append = Append.newBuilder();
      for (Map.Entry<Share, Integer> one : some) {
        Share share = one.getKey().toBuilder().setAccessValue(one.getValue()).build();
        append.addEventsBuilder().setShare(share);
        withdrawn.add(new Withdrawn(name, share));
      }
      long head = log.head();
      commands.apply(CommandFactory.append(name, append, Instant.now()), Capability.SHARES);
      Verify.verify(log.head() > head, "cannot repeat the withdrawals of shares in %s", name);
      keyLastRecordBy(name);
    }
  }

  /**
   * A log that is being copied already writes records under its new name, but its image takes those
   * of its name in the catalog. Does nothing if the names are equal.
   */
  private void keyLastRecordBy(String name) {
    RawRecord last = SystemRecords.raw(SystemSource.WITHDRAWALS).last(core.reader()).orElseThrow();
    String key = name + last.key().substring(last.key().indexOf(' '));
    add(LINKS.event(last.type()).setKey(key).setData(last.data()).build());
  }

  private static Optional<StoredEvent> find(LogReader log, RecordId id) {
    return log.event(id.position) instanceof StoredEvent record
            && record.recordedMicros() == id.recordedMicros
        ? Optional.of(record)
        : Optional.empty();
  }

  /** What has become of a record's share in the restored log; empty if it has ended. */
  private static Optional<Restored> follow(LogReader log, StoredEvent record) {
    StoredShares shares = new StoredShares(log);
    Optional<Share> current =
        shares.decode(record).flatMap(any -> shares.current(record.source(), record.key()));
    if (current.isEmpty()) {
      return Optional.empty();
    }
    int least = Integer.MAX_VALUE;
    long last = log.newestOfKey(record.source(), record.key());
    try (EventCursor records =
        log.source(record.source(), record.version(), LogReader.Direction.FORWARD)) {
      for (long position = 0; position < last; ) {
        StoredEvent next = records.next().orElseThrow();
        position = next.position();
        if (next.key().equals(record.key())) {
          least = Math.min(least, shares.decode(next).map(Share::getAccessValue).orElse(0));
        }
      }
    }
    return Optional.of(new Restored(current.get(), least));
  }
}
