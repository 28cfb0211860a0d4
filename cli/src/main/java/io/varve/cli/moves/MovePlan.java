package io.varve.cli.moves;

import com.google.common.collect.Iterables;
import io.varve.cli.command.CommandException;
import io.varve.client.internal.text.Printable;
import io.varve.node.groups.GroupImages;
import io.varve.node.moves.ImageTransfer;
import io.varve.proto.features.Capability;
import io.varve.proto.v1.DescribeMoveResponse;
import io.varve.proto.v1.Group;
import io.varve.proto.v1.LogContext;
import io.varve.proto.v1.LogInfo;
import io.varve.proto.v1.LogMove;
import io.varve.proto.v1.MoveState;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * What a move would do, and what speaks against it.
 *
 * @param groupsToCreate prefix groups that the target lacks, and that would deliver no other log
 *     there
 * @param risks what only {@code --force} accepts
 */
record MovePlan(LogInfo log, List<Group> groupsToCreate, List<String> risks) {
  // Measured with both clusters on one machine of two cores; see docs/performance.md.
  private static final double EVENTS_PER_SECOND = 100_000;
  private static final double BYTES_PER_SECOND = 20 << 20;

  /** Compares the clusters, and refuses a move that cannot work. */
  static MovePlan of(MoveSide source, MoveSide target) {
    DescribeMoveResponse from = source.describe(true);
    DescribeMoveResponse to = target.describe(true);
    LogInfo log = source.info();
    if (source.clusterId().equals(target.clusterId())) {
      throw CommandException.invalid("--to names the cluster that has the log", "--to");
    }
    requireVacant(log.getName(), to, source.clusterId());
    if (from.getContext().getHasErasedFields()) {
      target.requireLevel(Capability.FIELD_ERASURE);
    } else if (from.getContext().getHasPositionIds()) {
      target.requireLevel(Capability.POSITION_IDS);
    } else if (from.getContext().getHasLabelExpiryMarks()) {
      target.requireLevel(Capability.LABEL_EXPIRY_MARKS);
    } else if (from.getContext().getHasShares()) {
      target.requireLevel(Capability.SHARES);
    } else if (from.getContext().getTimersPaused()) {
      target.requireLevel(Capability.PAUSED_TIMERS);
    } else if (from.getContext().getHasTimers()) {
      target.requireLevel(Capability.TIMERS);
    }
    if (from.getContext().getHasFormerFilters()) {
      target.requireLevel(Capability.GROUP_FILTERS);
    }
    if (from.getContext().getHasIndexes()) {
      target.requireLevel(Capability.INDEXES);
    }
    List<String> risks = new ArrayList<>();
    if (to.getMove().getState() != MoveState.MOVE_STATE_ARRIVING) {
      target.lackOfSpace(log.getBytes()).ifPresent(risks::add);
    }
    if (from.getMove().getFormerCopy()) {
      risks.add(
          "its last move is not finished: the cluster "
              + Iterables.getLast(from.getMove().getFormerClustersList())
              + " still has a copy, which the erasure status would no longer report");
    }
    if (to.getMove().getState() == MoveState.MOVE_STATE_UNSPECIFIED
        && !to.getMove().getMovedTo().isEmpty()
        && !target.info().getCreated().equals(log.getCreated())) {
      risks.add(
          "another log of this name has moved away from the target. Its tokens would reach this log, and restoring an older backup there would serve it again");
    }
    if (from.getContext().getLinkedLogsCount() > 0) {
      List<String> groups = from.getContext().getLinkedGroupsList();
      risks.add(
          "reactions link it with "
              + String.join(", ", from.getContext().getLinkedLogsList())
              + (groups.isEmpty() ? "" : ", through the groups " + String.join(", ", groups))
              + ". Across clusters their handlers need a client for both, and after a restore or --reopen a reaction can be lost or commit twice");
    }
    compareSchemas("the target lacks ", from.getContext(), to.getContext(), risks);
    compareSchemas("only the target has ", to.getContext(), from.getContext(), risks);
    List<Group> toCreate = new ArrayList<>();
    for (Group group : from.getContext().getPrefixGroupsList()) {
      Optional<Group> there = find(group, to.getContext());
      if (there.isEmpty() && target.firstLog(group.getName().getLogPrefix()).isEmpty()) {
        toCreate.add(group);
      } else if (there.filter(other -> GroupImages.continuesIn(group, other)).isEmpty()) {
        risks.add(
            "the target lacks "
                + name(group)
                + " with the same filter, so its progress would be lost");
      }
    }
    to.getContext().getPrefixGroupsList().stream()
        .filter(group -> find(group, from.getContext()).isEmpty())
        .forEach(group ->
            risks.add("only the target has " + name(group) + ", which would get the whole log"));
    return new MovePlan(log, toCreate, risks);
  }

  /** A rough estimate of how long writers wait, if a handler is reacting to the log. */
  long pauseSeconds() {
    return ImageTransfer.DRAIN.toSeconds()
        + Math.round(log.getHead() / EVENTS_PER_SECOND + log.getBytes() / BYTES_PER_SECOND);
  }

  private static void requireVacant(String log, DescribeMoveResponse target, String sourceId) {
    LogMove move = target.getMove();
    String obstacle =
        target.getDropped()
            ? "has dropped a log of that name, and the name cannot be reused"
            : switch (move.getState()) {
              case MOVE_STATE_UNSPECIFIED -> "";
              case MOVE_STATE_ARRIVING ->
                  move.getPeer().equals(sourceId)
                      ? ""
                      : "has reserved the name for another move or a restore; --abort there discards it";
              case MOVE_STATE_RELEASED ->
                  "still has its copy from an earlier move; --finish that one first";
              default -> "has a log of that name";
            };
    if (!obstacle.isEmpty()) {
      throw CommandException.refused("cannot move " + log + ": the target " + obstacle);
    }
  }

  private static void compareSchemas(
      String words, LogContext one, LogContext other, List<String> risks) {
    one.getPrefixSchemasList().stream()
        .filter(line -> !other.getPrefixSchemasList().contains(line))
        .forEach(line -> risks.add(words + Printable.line(line)));
  }

  private static Optional<Group> find(Group group, LogContext in) {
    return in.getPrefixGroupsList().stream()
        .filter(other -> other.getName().equals(group.getName()))
        .findAny();
  }

  static String name(Group group) {
    return "the group " + group.getName().getName() + " of " + group.getName().getLogPrefix() + "*";
  }

  void requireNoRisks() {
    if (!risks.isEmpty()) {
      throw CommandException.refused(
          "cannot move "
              + log.getName()
              + " safely. Fix these, or accept them with --force:\n  "
              + String.join("\n  ", risks));
    }
  }
}
