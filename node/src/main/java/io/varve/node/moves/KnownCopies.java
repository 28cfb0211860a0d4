package io.varve.node.moves;

import io.varve.node.records.MoveRecord;
import io.varve.node.records.RestoreRecords;
import io.varve.node.removal.RelatedLogs;
import io.varve.proto.v1.LogMove;
import io.varve.proto.v1.MoveState;
import io.varve.proto.v1.PendingMember;
import io.varve.statemachine.LogReader;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Describes the copies of logs that erasures and drops do not reach: those that moves left here or
 * at their targets, and exact copies. Thread-safe.
 */
public final class KnownCopies {
  private static final int MAX_LISTED = 1_000;

  private final Supplier<List<MoveRecord>> leftByMoves;
  private final RelatedLogs related;
  private final LogReader defaultLog;

  KnownCopies(LogReader defaultLog, RelatedLogs related) {
    this.leftByMoves =
        MoveRecord.ALL.follow(
            defaultLog,
            all ->
                all.filter(record -> describe(record.log(), record.move()).isPresent()).toList());
    this.related = related;
    this.defaultLog = defaultLog;
  }

  /**
   * The moved logs that a restore has brought back. Their new cluster reports a copy as pending
   * only until the move is finished, so this one must.
   */
  List<PendingMember> restored(Predicate<String> visible) {
    return leftByMoves.get().stream()
        .filter(record -> record.move().getState() == MoveState.MOVE_STATE_RELEASED)
        .filter(record ->
            visible.test(record.log())
                && RestoreRecords.isFromRestore(defaultLog, record.position()))
        .limit(MAX_LISTED)
        .map(record ->
            PendingMember.newBuilder()
                .setId(record.log())
                .setReachable(true)
                .setState(
                    "a restore has brought back this moved log, which its new cluster's erasures do not reach: run 'varve log move "
                        + record.log()
                        + " --to HOST:PORT --finish'")
                .build())
        .toList();
  }

  List<String> describe(Predicate<String> visible) {
    return Stream.concat(
            leftByMoves.get().stream()
                .filter(record -> visible.test(record.log()))
                .flatMap(record -> describe(record.log(), record.move()).stream()),
            related.families().stream()
                .filter(names -> names.stream().anyMatch(visible))
                .map(names ->
                    String.join(", ", RelatedLogs.shown(names, visible))
                        + " share history through an exact copy: erase in each, or drop those that you no longer need"))
        .limit(MAX_LISTED)
        .toList();
  }

  /** Describes the copy that a move has left, with the command that deletes it. */
  public static Optional<String> describe(String log, LogMove move) {
    String command = "'varve log move " + log;
    return switch (move.getState()) {
      case MOVE_STATE_RELEASED ->
          Optional.of(
              "this cluster keeps a copy of "
                  + log
                  + ", which has moved to cluster "
                  + move.getMovedTo()
                  + ": "
                  + command
                  + " --to HOST:PORT --finish' deletes it");
      case MOVE_STATE_ARRIVING ->
          Optional.of(
              "this cluster has a partial copy of "
                  + log
                  + ": "
                  + command
                  + (move.getPeer().isEmpty()
                      ? " --abort'"
                      : " --to HOST:PORT --abort' in cluster " + move.getPeer())
                  + " deletes it");
      default ->
          MoveStatus.isAborted(move)
              ? Optional.of(
                  "cluster "
                      + move.getPeer()
                      + " may keep a copy of "
                      + log
                      + " from a move that was aborted or undone by --reopen: "
                      + command
                      + " --to HOST:PORT --abort' deletes it")
              : Optional.empty();
    };
  }
}
