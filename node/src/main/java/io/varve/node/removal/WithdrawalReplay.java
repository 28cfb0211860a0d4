package io.varve.node.removal;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.base.Verify;
import com.google.common.collect.Iterables;
import io.varve.node.records.CommandFactory;
import io.varve.node.records.RecordJson;
import io.varve.node.records.SystemRecords;
import io.varve.proto.features.Capability;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.Share;
import io.varve.proto.v1.ShareAccess;
import io.varve.sources.LogNames;
import io.varve.sources.SystemSource;
import io.varve.statemachine.CatalogEntry;
import io.varve.statemachine.EventCursor;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.StoredShares;
import io.varve.statemachine.core.StoreCore;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Reduces each share of a restored store to the least access that it had afterwards. Not
 * thread-safe.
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
  private final Set<String> toReview = new TreeSet<>();

  WithdrawalReplay(StoreCore core) {
    this.core = core;
    this.commands = new OfflineCommands(core);
  }

  private static Link link(JsonNode numbers) {
    return new Link(
        new RecordId(numbers.required(0).asLong(), numbers.required(1).asLong()),
        new RecordId(numbers.required(2).asLong(), numbers.required(3).asLong()),
        numbers.required(4).asInt());
  }

  /** Stores a later record, unless the store has it or predates shares. */
  void add(NewEvent record) {
    LogReader log = core.reader();
    if (Capability.SHARES.isIn(log.formatLevel())
        && log.newestOfKey(record.getSource(), record.getKey()) == 0) {
      commands.apply(CommandFactory.append(Append.newBuilder().addEvents(record), Instant.now()));
    }
  }

  /** Applies all stored records, and returns how many shares they withdraw or reduce. */
  long finish() {
    long reduced = reduce(LogNames.DEFAULT, core.reader());
    for (CatalogEntry log : core.logs().list("", "", Integer.MAX_VALUE)) {
      reduced += reduce(log.name(), core.logs().reader(log));
    }
    return reduced;
  }

  List<String> toReview() {
    return List.copyOf(toReview);
  }

  private int reduce(String name, LogReader log) {

    // For each record that the log lacks, the restored share that it succeeds.
    Map<RecordId, Restored> successors = new HashMap<>();
    Map<Share, Integer> reduced = new LinkedHashMap<>();
    // Keys sort by the replacing position, so each link follows the one that leads to it.
    LINKS
        .all(core.reader(), name + " ")
        .flatMap(List::stream)
        .filter(link -> find(log, link.by).isEmpty())
        .forEachOrdered(
            link -> {
              if (link.access < ShareAccess.SHARE_ACCESS_READ_AND_APPEND_VALUE) {
                toReview.add(name);
              }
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
    for (List<Map.Entry<Share, Integer>> some :
        Iterables.partition(reduced.entrySet(), SHARES_PER_APPEND)) {
      Append.Builder append = Append.newBuilder();
      some.forEach(
          one ->
              append
                  .addEventsBuilder()
                  .setShare(one.getKey().toBuilder().setAccessValue(one.getValue())));
      long head = log.head();
      commands.apply(CommandFactory.append(name, append, Instant.now()), Capability.SHARES);
      Verify.verify(log.head() > head, "cannot repeat the withdrawals of shares in %s", name);
    }
    return reduced.size();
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
