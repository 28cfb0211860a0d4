package io.varve.node.removal;

import com.google.common.collect.Lists;
import io.varve.node.membership.RosterLog;
import io.varve.proto.replicated.v1.Activation;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.replicated.v1.Erase;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.Origin;
import io.varve.statemachine.FormatLevel;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.SourcePage;
import io.varve.statemachine.SourcePage.ListedSource;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.core.StoreCore;
import io.varve.statemachine.expiry.Erasures;
import io.varve.statemachine.store.Erasing;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.LongStream;

/**
 * Repeats erasures and drops in a store that was taken from a backup, before anybody reads it. Not
 * thread-safe.
 */
public final class Repetition {
  private static final String REASON = "repeated after a restore";
  private static final int PAGE = 1_000;

  private final StoreCore core;
  private final List<String> dropped = new ArrayList<>();
  private long erased;

  /** In a store that no Raft group writes to; each step takes the next index of its term. */
  public Repetition(StoreCore core) {
    this.core = core;
  }

  /** How many events were erased. */
  public long erased() {
    return erased;
  }

  /** The logs that were dropped. */
  public List<String> dropped() {
    return List.copyOf(dropped);
  }

  /** Gives erased events new notices. */
  public void notice(String log, List<Long> positions) {
    for (List<Long> some : Lists.partition(positions, Erasing.MOST)) {
      apply(log, Erase.newBuilder().addAllPositions(some).setAgain(true));
    }
  }

  /**
   * Does what an event records, and appends it; nothing if it is no {@link ErasureRecord}.
   *
   * @param spared the logs that stay, though they were dropped
   */
  public void repeat(NewEvent event, Predicate<String> spared) {
    Optional<ErasureRecord> parsed = ErasureRecord.parse(event.getType(), event.getData());
    if (parsed.isEmpty()) {
      return;
    }
    if (!FormatLevel.LOGS.isIn(core.reader().formatLevel())) {
      apply(Command.newBuilder().setActivation(Activation.getDefaultInstance()));
    }
    ErasureRecord record = parsed.get();
    Optional<LogReader> log = Leading.find(record.log(), core.reader(), core.logs());
    if (!record.dropped()) {
      log.ifPresent(reader -> erase(record, reader));
      append(event);
    } else if (spared.test(record.log())) {
      // So that a restore of a later backup takes the drop for done.
      append(event.toBuilder().addTags("spared").build());
    } else {
      // One that the backup lacks is made, so that its name stays taken.
      apply(Stamps.create(List.of(record.log()), Instant.now()));
      apply(Stamps.drop(record.log(), event, Instant.now()));
      log.ifPresent(any -> dropped.add(record.log()));
    }
  }

  private void erase(ErasureRecord record, LogReader log) {
    erase(
        record.log(),
        log,
        record.events().keySet().stream()
            .filter(
                position ->
                    log.event(position) instanceof StoredEvent event
                        && Long.valueOf(event.recordedMicros())
                            .equals(record.events().get(position)))
            .toList());
    record.origins().forEach(origin -> takeNumbers(record.log(), log, origin));
    for (String after = ""; !record.sources().isEmpty(); ) {
      SourcePage page = log.sources("", after, PAGE);
      for (ListedSource source : page.sources()) {
        after = source.source();
        Long upTo = record.sources().get(ErasureRecord.digest(record.log(), after));
        if (upTo != null) {
          eraseSource(
              record.log(), log, after, Math.min(upTo, log.positionAt(record.recordedUpTo())));
        }
      }
      if (!page.more()) {
        break;
      }
    }
  }

  /**
   * A device sends again what a restored log lacks of its numbers, so those up to an erased one
   * become voids.
   */
  private void takeNumbers(String name, LogReader log, Origin erasedUpTo) {
    long last = erasedUpTo.getFirstSequence();
    for (long first = log.lastSequence(erasedUpTo.getClientId(), erasedUpTo.getBufferId()) + 1;
        first <= last;
        first += PAGE) {
      Origin.Builder voids =
          erasedUpTo.toBuilder()
              .setFirstSequence(first)
              .addAllVoids(
                  LongStream.rangeClosed(first, Math.min(last, first + PAGE - 1)).boxed().toList());
      Command.Builder command =
          RosterLog.command(Append.newBuilder().setOrigin(voids), Instant.now()).toBuilder();
      command.getAppendBatchBuilder().addLogs(name);
      apply(command);
    }
  }

  private void eraseSource(String name, LogReader log, String source, long upToPosition) {
    for (long version = 1; ; ) {
      List<ListedSource> some =
          log.kept(source, version, Erasing.MOST).stream()
              .filter(event -> event.lastPosition() <= upToPosition)
              .toList();
      if (some.isEmpty()) {
        return;
      }
      erase(name, log, some.stream().map(ListedSource::lastPosition).toList());
      version = some.get(some.size() - 1).version() + 1;
    }
  }

  private void erase(String name, LogReader log, List<Long> positions) {
    Erase.Builder erase = Erasures.plan(log, positions).command();
    if (erase.getPositionsCount() > 0) {
      erased += erase.getPositionsCount();
      apply(name, erase);
    }
  }

  private void append(NewEvent event) {
    apply(RosterLog.command(Append.newBuilder().addEvents(event), Instant.now()).toBuilder());
  }

  private void apply(String log, Erase.Builder erase) {
    apply(
        Command.newBuilder()
            .setErase(erase.setLog(log).setReason(REASON).setStamped(Stamps.at(Instant.now()))));
  }

  /** Applies a command of format level 4. */
  public void apply(Command.Builder command) {
    core.apply(
        core.appliedTerm(),
        core.appliedIndex() + 1,
        command.setFormat(FormatLevel.LOGS.number()).build().toByteString());
  }
}
