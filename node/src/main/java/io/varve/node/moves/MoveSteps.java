package io.varve.node.moves;

import static io.varve.proto.v1.MoveState.MOVE_STATE_ARRIVING;
import static io.varve.proto.v1.MoveState.MOVE_STATE_OPEN;
import static io.varve.proto.v1.MoveState.MOVE_STATE_RELEASED;
import static io.varve.proto.v1.MoveState.MOVE_STATE_SEALED;
import static io.varve.proto.v1.MoveState.MOVE_STATE_UNSPECIFIED;

import io.grpc.Status;
import io.varve.node.disk.NodeIdentity;
import io.varve.node.groups.GroupManager;
import io.varve.node.leader.LeaderContext;
import io.varve.node.records.CommandFactory;
import io.varve.node.records.MoveRecord;
import io.varve.node.records.RestoreRecords;
import io.varve.node.removal.ErasureRecord;
import io.varve.node.wire.ErrorException;
import io.varve.node.wire.Fields;
import io.varve.node.wire.Timestamps;
import io.varve.proto.features.Capability;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.replicated.v1.MoveLog;
import io.varve.proto.v1.AdvanceMoveRequest;
import io.varve.proto.v1.AdvanceMoveResponse;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.ImageSummary;
import io.varve.proto.v1.LogMove;
import io.varve.proto.v1.LogMoveOrBuilder;
import io.varve.proto.v1.MoveState;
import io.varve.proto.v1.MoveStep;
import io.varve.statemachine.CatalogEntry;
import io.varve.statemachine.LogImage;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Decides a move's steps on the leader. Each is one compare-and-set, so concurrent commands cannot
 * both win. Thread-safe; blocks its caller.
 */
public final class MoveSteps {
  private static final int MAX_FORMER_CLUSTERS = 16;
  private static final int LINEAGE_BYTES = 16;

  private static final Set<MoveStep> AFTER_A_DROP =
      Set.of(
          MoveStep.MOVE_STEP_FINISH,
          MoveStep.MOVE_STEP_CONFIRM_FINISH,
          MoveStep.MOVE_STEP_CONFIRM_DROP,
          MoveStep.MOVE_STEP_ABORT,
          MoveStep.MOVE_STEP_CONFIRM_DISCARD);

  private final LeaderContext leader;
  private final GroupManager groups;
  private final Supplier<String> clusterId;

  public MoveSteps(LeaderContext leader, GroupManager groups, Supplier<String> clusterId) {
    this.leader = leader;
    this.groups = groups;
    this.clusterId = clusterId;
  }

  /** Synchronized, so that removing an earlier copy's groups does not meet the next arrival. */
  public synchronized AdvanceMoveResponse advance(AdvanceMoveRequest request) {
    leader.requireLead();
    String log = request.getLog();
    if (!AFTER_A_DROP.contains(request.getStep())
        && leader.logs().find(log).filter(CatalogEntry::dropped).isPresent()) {
      throw refused(
          "the log \"" + log + "\" was dropped in this cluster, and its name cannot be reused");
    }
    LogMove current = state(leader, log);
    LogMove.Builder next = current.toBuilder();
    switch (request.getStep()) {
      case MOVE_STEP_RESERVE -> reserve(request, next);
      case MOVE_STEP_SEAL -> seal(request, next);
      case MOVE_STEP_RELEASE -> release(request, next);
      case MOVE_STEP_OPEN -> open(request, next);
      case MOVE_STEP_FINISH -> finish(request, next);
      case MOVE_STEP_CONFIRM_FINISH ->
          next.setFormerCopy(current.getFormerCopy() && current.getArrival() > request.getNumber());
      case MOVE_STEP_CONFIRM_DROP -> drop(request, current);
      case MOVE_STEP_ABORT -> abort(request, next);
      case MOVE_STEP_DISCARD -> discard(request, next);
      case MOVE_STEP_CONFIRM_DISCARD -> confirmDiscard(request, next);
      case MOVE_STEP_REOPEN -> reopen(request, next);
      case MOVE_STEP_UNSPECIFIED, UNRECOGNIZED -> throw Fields.invalid("step", "is required");
    }
    LogMove result =
        next.build().equals(current) ? current : commit(leader, step(request, current, next));
    if (result.getState() == MOVE_STATE_UNSPECIFIED) {
      groups.forget(log);
    }
    return AdvanceMoveResponse.newBuilder().setMove(result).build();
  }

  private void reserve(AdvanceMoveRequest request, LogMove.Builder move) {
    if (isAt(MOVE_STATE_ARRIVING, request, move) && move.getPeer().equals(request.getPeer())) {
      return;
    }
    require(
        move.getState() == MOVE_STATE_UNSPECIFIED && request.getNumber() > move.getNumber(),
        request,
        move);
    requireSameLog(request);
    leader.requireCapacity();
    groups.forget(request.getLog());
    move.setState(MOVE_STATE_ARRIVING).setNumber(request.getNumber()).setPeer(request.getPeer());
  }

  /** A log keeps its creation time through moves and restores, which change its identity. */
  private void requireSameLog(AdvanceMoveRequest request) {
    if (request.hasCreated()
        && !request.getReuseName()
        && leader
            .logs()
            .find(request.getLog())
            .filter(former ->
                former.hasMoved()
                    && former.createdMicros() != Timestamps.toMicros(request.getCreated()))
            .isPresent()) {
      throw refused(
          "the name \""
              + request.getLog()
              + "\" belongs to another log, which has moved away from this cluster");
    }
  }

  private void seal(AdvanceMoveRequest request, LogMove.Builder move) {
    if (isAt(MOVE_STATE_SEALED, request, move) && move.getPeer().equals(request.getPeer())) {
      return;
    }
    require(
        move.getState() == MOVE_STATE_OPEN && request.getNumber() > move.getNumber(),
        request,
        move);
    // The head may still grow. A restore needs the identity, and the release completes the rest.
    move.setState(MOVE_STATE_SEALED)
        .setNumber(request.getNumber())
        .setPeer(request.getPeer())
        .setLineage(
            NodeIdentity.bytes(
                RestoreRecords.lineage(leader.readable(request.getLog()).orElseThrow())))
        .setImage(summary(request.getLog()));
  }

  private void release(AdvanceMoveRequest request, LogMove.Builder move) {
    require(move.getPeer().equals(request.getPeer()), request, move);
    if (isAt(MOVE_STATE_RELEASED, request, move)) {
      return;
    }
    require(isAt(MOVE_STATE_SEALED, request, move), request, move);
    LogMove arrived = request.getPeerMove();
    if (!isComplete(request, arrived)
        || !arrived.getPeer().equals(clusterId.get())
        || !arrived.getImage().toBuilder()
            .clearDigest()
            .build()
            .equals(summary(request.getLog()))) {
      throw refused(
          "the target's copy is incomplete, or differs in identity, head or chain hash: abort the move");
    }
    move.setState(MOVE_STATE_RELEASED).setMovedTo(request.getPeer()).setImage(arrived.getImage());
  }

  private void open(AdvanceMoveRequest request, LogMove.Builder move) {
    if (move.getArrival() == request.getNumber()) {
      return;
    }
    require(isComplete(request, move), request, move);
    LogMove released = request.getPeerMove();
    if (!released.getLineage().isEmpty() && released.getLineage().size() != LINEAGE_BYTES) {
      throw Fields.invalid(
          "peer_move.lineage", "must be empty or have " + LINEAGE_BYTES + " bytes");
    }
    boolean fromCluster = !move.getPeer().isEmpty();
    if (fromCluster
        && !(released.getNumber() == move.getNumber()
            && released.getMovedTo().equals(clusterId.get())
            && released.getImage().equals(move.getImage()))) {
      throw refused("the source has no record of releasing this copy to this cluster");
    }
    List<String> former = new ArrayList<>(released.getFormerClustersList());
    former.removeAll(List.of(clusterId.get(), move.getPeer()));
    if (fromCluster) {
      former.add(move.getPeer());
    }
    move.setState(MOVE_STATE_OPEN)
        .clearMovedTo()
        .setArrival(move.getNumber())
        .setLineage(released.getLineage())
        .setFormerCopy(fromCluster)
        .clearFormerClusters()
        .addAllFormerClusters(
            former.subList(Math.max(0, former.size() - MAX_FORMER_CLUSTERS), former.size()));
  }

  private static void finish(AdvanceMoveRequest request, LogMove.Builder move) {
    require(
        isAt(MOVE_STATE_RELEASED, request, move) || isAt(MOVE_STATE_UNSPECIFIED, request, move),
        request,
        move);
    move.clearState();
  }

  private void drop(AdvanceMoveRequest request, LogMove move) {
    require(
        isAt(MOVE_STATE_UNSPECIFIED, request, move) && !move.getMovedTo().isEmpty(), request, move);
    leader.replicate(
        CommandFactory.drop(
            request.getLog(),
            ErasureRecord.ofDrop(request.getLog(), Optional.empty()),
            leader.now()));
  }

  private static void abort(AdvanceMoveRequest request, LogMove.Builder move) {
    boolean isThisMove =
        move.getNumber() == request.getNumber() && move.getPeer().equals(request.getPeer());
    if (move.getState() == MOVE_STATE_OPEN
        || (move.getState() == MOVE_STATE_SEALED && isThisMove)) {
      if (request.getNumber() > move.getNumber()) {
        move.setNumber(request.getNumber()).setPeer(request.getPeer());
      }
      move.setState(MOVE_STATE_OPEN);
    } else {
      // Another move has fenced this one.
      require(!isThisMove && move.getNumber() >= request.getNumber(), request, move);
    }
  }

  private static void discard(AdvanceMoveRequest request, LogMove.Builder move) {
    if (isAt(MOVE_STATE_ARRIVING, request, move)) {
      move.clearState();
    } else {
      require(
          move.getNumber() >= request.getNumber() && move.getArrival() != request.getNumber(),
          request,
          move);
    }
  }

  private static void confirmDiscard(AdvanceMoveRequest request, LogMove.Builder move) {
    if (move.getNumber() == request.getNumber() && MoveStatus.isAborted(move)) {
      move.clearPeer();
    }
  }

  private static void reopen(AdvanceMoveRequest request, LogMove.Builder move) {
    require(
        isAt(MOVE_STATE_OPEN, request, move)
            || (move.getState() == MOVE_STATE_RELEASED && request.getNumber() > move.getNumber()),
        request,
        move);
    move.setState(MOVE_STATE_OPEN).setNumber(request.getNumber()).clearMovedTo();
  }

  /** Adds the writes that go with a change of state. */
  private MoveLog.Builder step(AdvanceMoveRequest request, LogMove current, LogMove.Builder next) {
    String log = request.getLog();
    MoveLog.Builder step = MoveRecord.step(log, current, next, leader.now());
    if (request.hasCreated()) {
      step.setCreatedMicros(Timestamps.toMicros(request.getCreated()));
    }
    switch (request.getStep()) {
      case MOVE_STEP_RESERVE ->
          step.addAllRecords(LogSettingRecords.tombstones(leader.defaultLog(), log));
      case MOVE_STEP_FINISH, MOVE_STEP_DISCARD ->
          step.addAllRecords(LogSettingRecords.tombstones(leader.defaultLog(), log))
              .addRecords(ErasureRecord.ofDeletedCopy(log));
      case MOVE_STEP_REOPEN -> {
        ImageSummary copy = summary(log);
        step.setRestoreRecord(
            RestoreRecords.event(
                new RestoreRecords.Restored(
                    NodeIdentity.uuid(copy.getLogIdentity()), copy.getHead(), 0, false),
                NodeIdentity.uuid(copy.getLogIdentity())));
      }
      default -> {}
    }
    return step;
  }

  private ImageSummary summary(String log) {
    return leader.logs().readImage(leader.logs().find(log).orElseThrow(), LogImage::summary);
  }

  private static boolean isComplete(AdvanceMoveRequest request, LogMoveOrBuilder move) {
    return isAt(MOVE_STATE_ARRIVING, request, move) && ImageReader.isComplete(move.getProgress());
  }

  private static boolean isAt(MoveState state, AdvanceMoveRequest request, LogMoveOrBuilder move) {
    return move.getState() == state && move.getNumber() == request.getNumber();
  }

  private static void require(boolean allowed, AdvanceMoveRequest request, LogMoveOrBuilder move) {
    if (!allowed) {
      throw superseded(request.getLog(), request.getNumber(), move);
    }
  }

  static ErrorException superseded(String log, long number, LogMoveOrBuilder move) {
    return refused(
        "move %d of the log \"%s\" cannot take this step: the log is %s here, at move %d"
            .formatted(number, log, MoveStatus.word(move), move.getNumber()));
  }

  static ErrorException refused(String why) {
    return new ErrorException(ErrorCode.ERROR_CODE_FAILED_PRECONDITION, why);
  }

  static LogMove state(LeaderContext leader, String log) {
    return leader.logs().find(log).map(CatalogEntry::move).orElse(LogMove.getDefaultInstance());
  }

  /** Replicates a step; fails as retriable if another one came first. */
  static LogMove commit(LeaderContext leader, MoveLog.Builder step) {
    leader.replicate(Command.newBuilder().setMoveLog(step), Capability.MOVES);
    leader.announceCommit();
    if (!state(leader, step.getName()).equals(step.getNext())) {
      throw Status.UNAVAILABLE
          .withDescription("conflict with a concurrent step; retry")
          .asRuntimeException();
    }
    return step.getNext();
  }
}
