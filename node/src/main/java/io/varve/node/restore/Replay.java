package io.varve.node.restore;

import com.google.common.collect.Maps;
import io.varve.node.groups.RestoredGroups;
import io.varve.node.records.MoveRecord;
import io.varve.node.removal.ErasureRecord;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.Share;
import io.varve.sources.SystemSource;
import io.varve.statemachine.core.StoreCore;
import io.varve.statemachine.store.restore.RestoredStore.RestoreResult;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Repeats later records in a restored store before it is served, as {@link SystemSource#onRestore}
 * demands. Erasures and withdrawals {@linkplain LogLineages reach a log's copies}; drops and moves
 * concern only the log of that name. Not thread-safe.
 */
public final class Replay {
  /** An erasure that may have matched expired events, which the operator must repeat. */
  public record ToRepeat(String log, String reason) {}

  /** A share that was withdrawn or reduced again, with the access that is left. */
  public record Withdrawn(String log, Share share) {}

  /**
   * What was repeated.
   *
   * @param erased the number of events
   * @param droppedInFork the logs that were kept, because only a fork has dropped them
   * @param toRepeat includes those of earlier restores, since nothing records whether the operator
   *     repeated them
   * @param sharesToReview the logs that lack a later withdrawal, so that repeated work may give its
   *     share again
   */
  public record Result(
      long erased,
      List<String> dropped,
      List<String> droppedInFork,
      List<ToRepeat> toRepeat,
      List<Withdrawn> withdrawn,
      List<String> sharesToReview) {

    /** Reports a single log's erasures and shares under the name of its copy. */
    Result forCopy(String as) {
      return new Result(
          erased,
          dropped,
          droppedInFork,
          toRepeat.stream().map(one -> new ToRepeat(as, one.reason())).toList(),
          withdrawn.stream().map(one -> new Withdrawn(as, one.share())).toList(),
          sharesToReview.stream().map(log -> as).toList());
    }
  }

  private final StoreCore core;
  private final Predicate<String> restored;
  private final LogLineages lineages;
  private final ErasureReplay erasures;
  private final WithdrawalReplay withdrawals;
  private final MoveReplay moves;
  private Map<String, RestoreResult> cuts = Map.of();

  /**
   * Requires that logs with a new identity have their restore record, which holds their lineage.
   *
   * @param restored selects the logs to change
   */
  Replay(StoreCore core, Predicate<String> restored) {
    this.core = core;
    this.restored = restored;
    this.lineages = new LogLineages(core, restored);
    this.erasures = new ErasureReplay(core, lineages);
    this.withdrawals = new WithdrawalReplay(core, lineages);
    this.moves = new MoveReplay(core);
  }

  /** Adjusts groups and erasure notices to the logs' cuts. Call it before {@link #add}. */
  void cutBack(Map<String, RestoreResult> logs) {
    cuts = logs;
    RestoredGroups.cutBack(
        core,
        Maps.transformValues(logs, RestoreResult::position),
        new OfflineCommands(core)::apply);
    logs.forEach(
        (name, log) -> erasures.replaceCutNotices(name, log.firstUnnoticed(), log.position()));
  }

  /**
   * Takes the next record.
   *
   * @param spared the dropped logs to keep
   */
  void add(NewEvent event, Predicate<String> spared) {
    switch (SystemSource.onRestore(event.getSource())) {
      case ERASE ->
          ErasureRecord.ALL
              .decode(event.getType(), event.getKey(), event.getData())
              .ifPresent(record -> {
                lineages.add(record);
                // Logs that are not being restored need no drop.
                erasures.add(event, record, spared.or(restored.negate()));
              });
      case MOVE ->
          MoveRecord.ALL
              .decode(event.getType(), event.getKey(), event.getData())
              .ifPresent(record -> {
                lineages.add(record);
                moves.add(event, record);
              });
      case WITHDRAW -> withdrawals.add(event);
      // Revocations belong to no log. A restored cluster has them in its first entry.
      case REVOKE, NOTHING -> {}
    }
  }

  /**
   * Completes the erasures and withdrawals. Nothing may be appended to the erased logs until the
   * store is reopened.
   */
  Result finish() {
    erasures.finish();
    // After the erasures, or a withdrawal would name an erased user again.
    List<Withdrawn> withdrawn = withdrawals.finish();
    cuts.forEach((name, log) -> erasures.voidCutNumbers(name, log.cutOrigins()));
    erasures.repairRows();
    return new Result(
        erasures.erased(),
        erasures.dropped(),
        erasures.droppedInFork(),
        erasures.toRepeat(),
        withdrawn,
        withdrawals.toReview());
  }

  MoveReplay moves() {
    return moves;
  }
}
