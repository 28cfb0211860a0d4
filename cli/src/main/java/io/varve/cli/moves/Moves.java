package io.varve.cli.moves;

import io.varve.cli.text.UnitText;
import io.varve.client.VarveClient;
import io.varve.client.internal.api.InternalClient;
import io.varve.node.moves.MoveStatus;
import io.varve.proto.v1.ListMovesRequest;
import io.varve.proto.v1.LogMove;
import io.varve.proto.v1.MoveServiceGrpc;
import io.varve.proto.v1.MoveState;
import java.time.Duration;
import java.time.Instant;
import java.util.SortedMap;
import java.util.TreeMap;

/** Looks up and describes moves, for the commands that only show them. */
public final class Moves {
  private Moves() {}

  /** The sealed, released and arriving logs, by name. */
  public static SortedMap<String, LogMove> unfinished(VarveClient client) {
    return new TreeMap<>(
        MoveSide.await(
                InternalClient.of(client)
                    .call(
                        MoveServiceGrpc.getListMovesMethod(),
                        ListMovesRequest.getDefaultInstance()))
            .getMovesMap());
  }

  /** The other cluster's id; empty for a log that arrives from a backup. */
  public static String otherCluster(LogMove move) {
    return move.getState() == MoveState.MOVE_STATE_UNSPECIFIED ? move.getMovedTo() : move.getPeer();
  }

  /** Such as "sealed for cluster ID (5 min)". */
  public static String text(LogMove move, Instant now) {
    String direction =
        switch (move.getState()) {
          case MOVE_STATE_SEALED -> " for ";
          case MOVE_STATE_ARRIVING -> " from ";
          default -> " to ";
        };
    return MoveStatus.word(move)
        + direction
        + (otherCluster(move).isEmpty() ? "a backup" : "cluster " + otherCluster(move))
        + (move.hasSince()
            ? " (" + UnitText.age(Duration.between(MoveStatus.since(move), now)) + ")"
            : "");
  }

  /** The remark of a command that walks many logs and meets a moved one. */
  public static String skipped(String log, String movedTo) {
    return log + ": skipped, it has moved to cluster " + movedTo;
  }
}
