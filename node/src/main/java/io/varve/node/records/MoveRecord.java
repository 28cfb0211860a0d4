package io.varve.node.records;

import com.google.protobuf.Timestamp;
import io.varve.node.records.SystemRecords.OnMalformed;
import io.varve.proto.replicated.v1.MoveLog;
import io.varve.proto.replicated.v1.Stamped;
import io.varve.proto.v1.LogMove;
import io.varve.proto.v1.MoveState;
import io.varve.sources.SystemSource;
import java.time.Instant;
import java.util.Optional;

/**
 * A log's move state in {@link SystemSource#MOVES}, from where backups and listings take it. The
 * catalog has the authoritative one.
 */
public record MoveRecord(String log, LogMove move, long position) {
  private static final String TYPE = "LogMoveChanged";

  public static final SystemRecords<MoveRecord> ALL =
      new SystemRecords<>(
          SystemSource.MOVES.source(),
          OnMalformed.SKIP,
          event ->
              event.type().equals(TYPE)
                  ? Optional.of(
                      new MoveRecord(
                          event.key(), LogMove.parseFrom(event.data()), event.position()))
                  : Optional.empty());

  /** Whether the log is leaving or has left for another cluster, or has come from one. */
  public boolean involvesAnotherCluster() {
    return move.getState() == MoveState.MOVE_STATE_SEALED
        || !move.getMovedTo().isEmpty()
        || move.getFormerClustersCount() > 0;
  }

  /** Builds the step from one state to the next, with its record. */
  public static MoveLog.Builder step(
      String log, LogMove current, LogMove.Builder next, Instant now) {
    LogMove move =
        next.setSince(
                Timestamp.newBuilder().setSeconds(now.getEpochSecond()).setNanos(now.getNano()))
            .clearProgress()
            .build();
    Stamped stamped = CommandFactory.at(now).build();
    return MoveLog.newBuilder()
        .setName(log)
        .setExpected(current)
        .setNext(move)
        .setStamped(stamped)
        .setCreatedMicros(stamped.getRecordedMicros())
        .addRecords(
            ALL.event(TYPE)
                .setKey(log)
                .setContentType("application/x-protobuf")
                .setData(move.toByteString()));
  }
}
