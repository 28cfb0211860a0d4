package io.varve.cli.moves;

import static io.varve.cli.moves.MoveSide.step;
import static io.varve.proto.v1.MoveState.MOVE_STATE_ARRIVING;
import static io.varve.proto.v1.MoveState.MOVE_STATE_RELEASED;
import static io.varve.proto.v1.MoveState.MOVE_STATE_SEALED;
import static io.varve.proto.v1.MoveState.MOVE_STATE_UNSPECIFIED;
import static io.varve.proto.v1.MoveStep.MOVE_STEP_ABORT;
import static io.varve.proto.v1.MoveStep.MOVE_STEP_CONFIRM_DISCARD;
import static io.varve.proto.v1.MoveStep.MOVE_STEP_CONFIRM_DROP;
import static io.varve.proto.v1.MoveStep.MOVE_STEP_CONFIRM_FINISH;
import static io.varve.proto.v1.MoveStep.MOVE_STEP_DISCARD;
import static io.varve.proto.v1.MoveStep.MOVE_STEP_FINISH;
import static io.varve.proto.v1.MoveStep.MOVE_STEP_OPEN;
import static io.varve.proto.v1.MoveStep.MOVE_STEP_RELEASE;
import static io.varve.proto.v1.MoveStep.MOVE_STEP_RESERVE;
import static io.varve.proto.v1.MoveStep.MOVE_STEP_SEAL;

import io.varve.cli.command.CommandException;
import io.varve.client.FailedPreconditionException;
import io.varve.node.moves.MoveStatus;
import io.varve.proto.v1.DescribeMoveResponse;
import io.varve.proto.v1.LogMove;
import java.util.function.LongConsumer;

/**
 * Drives a move from the states of the two clusters. It has no state of its own, so any run
 * continues any other, also at the same time.
 *
 * @param force whether to accept risks
 */
public record LogMover(MoveSide source, MoveSide target, boolean force) {
  /**
   * Takes the remaining steps until the target serves the log, and returns the source's state.
   *
   * @param progress gets the number of events copied so far
   */
  public LogMove move(LongConsumer progress) {
    try {
      release(progress);
    } catch (FailedPreconditionException | CommandException e) {
      // Another command may have got further.
      if (source.state().getMovedTo().isEmpty()) {
        throw e;
      }
    }
    LogMove released = source.state();
    LogMove there = target.state();
    if (there.getState() == MOVE_STATE_ARRIVING && there.getNumber() == released.getNumber()) {
      if (released.getImage().getDigest().isEmpty()) {
        throw CommandException.refused(
            source.log()
                + " was restored while it was sealed, so this move cannot be completed. Without --to, run --reopen --force here, and --abort --force at the target");
      }
      target.advance(step(MOVE_STEP_OPEN, released.getNumber()).setPeerMove(released));
    } else if (!hasArrived(released, there)) {
      throw CommandException.refused(
          source.log()
              + " was released to the cluster "
              + released.getMovedTo()
              + ", and the cluster at --to does not have it. If that copy is lost, see --reopen");
    }
    return released;
  }

  private void release(LongConsumer progress) {
    LogMove here = source.state();
    if (!here.getMovedTo().isEmpty()) {
      return;
    }
    long number = here.getState() == MOVE_STATE_SEALED ? here.getNumber() : seal(here);
    LogMove there = target.state();
    if (!isReserved(there)
        || there.getNumber() != number
        || !source.state().getPeer().equals(target.clusterId())) {
      throw CommandException.refused(
          source.log()
              + " is sealed for a move that the cluster at --to does not expect; --abort unseals it");
    }
    LogMove arrived = target.receive(there, from -> source.read(number, from), force, progress);
    source.advance(
        step(MOVE_STEP_RELEASE, number).setPeer(target.clusterId()).setPeerMove(arrived));
  }

  /** Returns the move's number. */
  private long seal(LogMove open) {
    MovePlan plan = MovePlan.of(source, target);
    if (!force) {
      plan.requireNoRisks();
    }
    plan.groupsToCreate().forEach(target::create);
    LogMove there = target.state();
    if (isReserved(there) && there.getNumber() <= open.getNumber()) {
      // An abort was interrupted after the source had committed it.
      there = target.advance(step(MOVE_STEP_DISCARD, there.getNumber()));
    }
    long number =
        isReserved(there) ? there.getNumber() : Math.max(open.getNumber(), there.getNumber()) + 1;
    target.advance(
        step(MOVE_STEP_RESERVE, number)
            .setPeer(source.clusterId())
            .setCreated(plan.log().getCreated())
            .setReuseName(force));
    source.advance(step(MOVE_STEP_SEAL, number).setPeer(target.clusterId()));
    return number;
  }

  /** Unseals the log without needing the target. Returns whether it was sealed. */
  static boolean unseal(MoveSide source) {
    LogMove here = source.state();
    if (here.getState() == MOVE_STATE_SEALED) {
      source.advance(step(MOVE_STEP_ABORT, here.getNumber()).setPeer(here.getPeer()));
    }
    return here.getState() == MOVE_STATE_SEALED;
  }

  /** Unseals the log, and then discards what the target has. Returns whether there was a move. */
  public boolean abort() {
    boolean unsealed = unseal(source);
    LogMove there = target.state();
    String movedTo = source.state().getMovedTo();
    if (!movedTo.isEmpty() && (!isReserved(there) || movedTo.equals(target.clusterId()))) {
      throw tooLate(source);
    }
    if (isReserved(there)) {
      // Fences a command that has reserved the name and is about to seal.
      source.advance(step(MOVE_STEP_ABORT, there.getNumber()).setPeer(target.clusterId()));
      target.advance(step(MOVE_STEP_DISCARD, there.getNumber()));
    }
    LogMove here = source.state();
    if (here.getPeer().equals(target.clusterId()) && MoveStatus.isAborted(here)) {
      if (!isReserved(there)
          && there.getArrival() > here.getArrival()
          && there.getState() != MOVE_STATE_UNSPECIFIED
          && !target.describe(false).getDropped()) {
        throw CommandException.refused(
            "the cluster at --to has a complete copy of "
                + source.log()
                + ", from before it was reopened here. Drop that copy there, and repeat this command");
      }
      confirmDiscard(source, here);
    }
    return unsealed || isReserved(there);
  }

  /** Ends the source's warning about the copy of an aborted move, if it has one. */
  static void confirmDiscard(MoveSide source, LogMove move) {
    if (MoveStatus.isAborted(move)) {
      source.advance(step(MOVE_STEP_CONFIRM_DISCARD, move.getNumber()));
    }
  }

  static CommandException tooLate(MoveSide source) {
    return CommandException.refused(
        source.log() + " is already released. Complete the move with --yes; then it can move back");
  }

  /**
   * Deletes the source's copy, once the target has the log and a backup of it, or has dropped it.
   *
   * @return whether the target knows of the log's arrival
   */
  public boolean finish() {
    LogMove here = source.state();
    if (here.getMovedTo().isEmpty()) {
      throw CommandException.refused(
          source.log()
              + " has not moved away from this cluster. --target must name the former one. If the log was reopened or restored here, --finish --force at the other cluster, without --to, ends its wait for this copy");
    }
    DescribeMoveResponse there = target.describe(false);
    if (here.getState() == MOVE_STATE_RELEASED && !force) {
      requireSafeAtTarget(here, there);
    }
    source.advance(step(MOVE_STEP_FINISH, here.getNumber()));
    boolean arrived = hasArrived(here, there.getMove());
    if (arrived) {
      target.advance(step(MOVE_STEP_CONFIRM_FINISH, here.getNumber()));
      if (there.getDropped()) {
        source.advance(step(MOVE_STEP_CONFIRM_DROP, here.getNumber()));
      }
    }
    return arrived;
  }

  private void requireSafeAtTarget(LogMove released, DescribeMoveResponse there) {
    if (!hasArrived(released, there.getMove())
        || (!there.getDropped() && target.info().getHead() < released.getImage().getHead())) {
      throw CommandException.refused(
          "the cluster at --to does not have all of "
              + source.log()
              + ". Complete the move with --yes; --force deletes this copy anyway");
    }
    if (!there.getBackedUp() && !there.getDropped()) {
      throw CommandException.refused(
          "no backup of the target is newer than the last step of the move of "
              + source.log()
              + ". Run 'varve backup' there first; --force deletes this copy anyway");
    }
  }

  private boolean isReserved(LogMove there) {
    return there.getState() == MOVE_STATE_ARRIVING && there.getPeer().equals(source.clusterId());
  }

  /**
   * A restore changes a cluster's id and its logs' identities, but not the identity that the move
   * recorded.
   */
  private boolean hasArrived(LogMove released, LogMove there) {
    return there.getArrival() >= released.getNumber()
        && (there.getImage().getLogIdentity().equals(released.getImage().getLogIdentity())
            || there.getFormerClustersList().contains(source.clusterId()));
  }
}
