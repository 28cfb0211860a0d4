package io.varve.cli.doctor;

import io.varve.cli.moves.Moves;
import io.varve.cli.text.Counts;
import io.varve.client.VarveClient;
import io.varve.client.VarveException;
import io.varve.node.moves.KnownCopies;
import io.varve.node.moves.MoveStatus;
import io.varve.proto.v1.LogMove;
import io.varve.proto.v1.MoveState;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/** Finds stuck moves and copies that were never finished. The limits are those of the alerts. */
final class MoveCheckup {
  private static final String CHECK = "moves";
  private static final String RUNBOOK = "docs/runbook.md#a-move-does-not-end";
  private static final Duration STUCK = Duration.ofMinutes(10);
  private static final Duration UNFINISHED = Duration.ofDays(1);
  private static final int MAX_NAMED = 20;

  private MoveCheckup() {}

  /** Checks nothing without a leader. */
  static List<Finding> of(Survey survey, Function<String, VarveClient> connect) {
    Optional<SurveyedNode> node =
        survey.best().filter(best -> best.cluster().leaderId().isPresent());
    if (node.isEmpty()) {
      return List.of();
    }
    try (VarveClient client = connect.apply(node.get().address())) {
      return of(Moves.unfinished(client), node.get().report().clock().orElseGet(Instant::now));
    } catch (VarveException e) {
      return List.of(
          Finding.warning(
              CHECK, "", "not checked: " + e.getMessage(), "see varve_log_move_seconds"));
    }
  }

  static List<Finding> of(Map<String, LogMove> moves, Instant now) {
    List<Finding> all =
        moves.entrySet().stream()
            .map(move -> judge(move.getKey(), move.getValue(), now))
            .sorted(Comparator.comparing(Finding::severity).reversed())
            .toList();
    if (all.size() <= MAX_NAMED) {
      return all;
    }
    Finding rest =
        new Finding(
            all.get(MAX_NAMED).severity(),
            CHECK,
            "",
            Counts.of(all.size() - MAX_NAMED, "more unfinished move"),
            "see 'varve log list'");
    return Stream.concat(all.stream().limit(MAX_NAMED), Stream.of(rest)).toList();
  }

  private static Finding judge(String log, LogMove move, Instant now) {
    String seen =
        log
            + " is "
            + Moves.text(move, now)
            + KnownCopies.describe(log, move).map(copy -> "; " + copy).orElse("");
    boolean released = move.getState() == MoveState.MOVE_STATE_RELEASED;
    if (!MoveStatus.since(move).plus(released ? UNFINISHED : STUCK).isBefore(now)) {
      return Finding.ok(CHECK, "", seen);
    }
    if (released) {
      return Finding.warning(
          CHECK,
          "",
          seen,
          "finish the move, since erasures there do not reach this copy; " + RUNBOOK);
    }
    String todo = "unless the move is still running, repeat or abort it; " + RUNBOOK;
    // No writer waits for a log that arrives from a backup.
    return move.getPeer().isEmpty()
        ? Finding.warning(CHECK, "", seen, todo)
        : Finding.problem(CHECK, "", seen, "the log refuses appends here: " + todo);
  }
}
