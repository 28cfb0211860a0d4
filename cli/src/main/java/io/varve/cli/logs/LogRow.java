package io.varve.cli.logs;

import io.varve.cli.moves.MoveSide;
import io.varve.cli.moves.Moves;
import io.varve.client.LogDescription;
import io.varve.client.LogNotFoundException;
import io.varve.client.PermissionDeniedException;
import io.varve.client.VarveClient;
import io.varve.proto.v1.LogMove;
import io.varve.proto.v1.MoveState;
import io.varve.sources.LogNames;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * What a cluster has of a log.
 *
 * @param log empty while the log arrives for the first time
 * @param move empty if the log is open
 */
record LogRow(String name, Optional<LogDescription> log, Optional<LogMove> move) {
  /** The logs with a name prefix, sorted by name. */
  static List<LogRow> list(VarveClient client, String prefix) {
    return merge(Moves.unfinished(client), client.logs().list(prefix)).values().stream()
        .filter(row -> row.name.startsWith(prefix))
        .toList();
  }

  /** One log; throws the same error as a node if it is missing. */
  static LogRow require(VarveClient client, String name) {
    LogRow row =
        merge(Moves.unfinished(client), client.logs().describe(name).stream().toList()).get(name);
    if (row == null) {
      throw new LogNotFoundException(LogNames.notFound(name));
    }
    return row;
  }

  /** The moves must be read first, so that a log whose move ends meanwhile is not missed. */
  private static SortedMap<String, LogRow> merge(
      Map<String, LogMove> moves, List<LogDescription> logs) {
    SortedMap<String, LogRow> rows = new TreeMap<>();
    moves.forEach(
        (name, move) -> rows.put(name, new LogRow(name, Optional.empty(), Optional.of(move))));
    for (LogDescription log : logs) {
      Optional<LogMove> move =
          Optional.ofNullable(moves.get(log.name()))
              .or(() -> log.movedTo().map(to -> LogMove.newBuilder().setMovedTo(to).build()));
      rows.put(log.name(), new LogRow(log.name(), Optional.of(log), move));
    }
    return rows;
  }

  /** Adds the time of a finished move, which only administrators may read. */
  LogRow withMoveTime(VarveClient client) {
    if (move.isEmpty() || move.get().hasSince()) {
      return this;
    }
    try {
      return new LogRow(
          name,
          log,
          Optional.of(MoveSide.of(client, name).state())
              .filter(now -> now.getState() != MoveState.MOVE_STATE_OPEN));
    } catch (PermissionDeniedException e) {
      return this;
    }
  }
}
