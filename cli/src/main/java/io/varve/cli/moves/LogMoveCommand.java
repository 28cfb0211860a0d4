package io.varve.cli.moves;

import static io.varve.cli.moves.MoveSide.step;
import static io.varve.proto.v1.MoveState.MOVE_STATE_ARRIVING;
import static io.varve.proto.v1.MoveState.MOVE_STATE_OPEN;
import static io.varve.proto.v1.MoveState.MOVE_STATE_RELEASED;
import static io.varve.proto.v1.MoveState.MOVE_STATE_UNSPECIFIED;
import static io.varve.proto.v1.MoveStep.MOVE_STEP_CONFIRM_FINISH;
import static io.varve.proto.v1.MoveStep.MOVE_STEP_DISCARD;
import static io.varve.proto.v1.MoveStep.MOVE_STEP_FINISH;
import static io.varve.proto.v1.MoveStep.MOVE_STEP_REOPEN;

import io.varve.cli.command.ClientCommand;
import io.varve.cli.command.CommandException;
import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.cli.command.ProgressBar;
import io.varve.cli.command.UsageException;
import io.varve.cli.text.Sizes;
import io.varve.client.VarveClient;
import io.varve.client.VarveException;
import io.varve.client.internal.json.Json;
import io.varve.node.moves.KnownCopies;
import io.varve.node.moves.MoveStatus;
import io.varve.proto.v1.Group;
import io.varve.proto.v1.LogMove;
import io.varve.sources.LogNames;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.core.JsonGenerator;

/** {@code varve log move}: moves a log to another cluster. */
@Command(
    name = "move",
    sortOptions = false,
    description = {
      "Move a log to another cluster, with its identity, settings and group progress.",
      "Its writers wait while it is copied. Without an action, only checks the move and estimates the pause. If interrupted, run it again to resume."
    },
    footer = {
      "",
      "Examples:",
      "  varve log move tenant-acme --to b1:4700 --yes",
      "  varve log move tenant-acme --to b1:4700 --finish"
    })
public final class LogMoveCommand extends ClientCommand {
  /** Outlasts a leader change, because the log stays sealed if the command gives up. */
  static final Duration DEADLINE = Duration.ofSeconds(60);

  private static final String DESTROY_DISKS = "Destroy its disks";

  @Parameters(paramLabel = "NAME", description = "The log.")
  private String name = "";

  @Mixin private final TargetOptions to = new TargetOptions();

  @Option(names = "--yes", description = "Move the log.")
  private boolean yes;

  @Option(
      names = "--abort",
      description =
          "Unseal the log and discard the partial copy. Without --to, acts on this cluster only.")
  private boolean abort;

  @Option(
      names = "--finish",
      description =
          "Delete and purge this cluster's copy of the moved log. If the other cluster is lost, use --force instead of --to.")
  private boolean finish;

  @Option(
      names = "--reopen",
      description =
          "Serve this cluster's copy again under a new identity, if the target is lost. Needs --force.")
  private boolean reopen;

  @Option(names = "--force", description = "Accept the risks that the command has named.")
  private boolean force;

  private final GlobalOptions globals;
  private boolean warnedOfSeal;

  public LogMoveCommand(GlobalOptions globals, Console console) {
    super(globals, console);
    this.globals = globals;
  }

  @Override
  protected void check() {
    if (Stream.of(yes, abort, finish, reopen).filter(given -> given).count() > 1) {
      throw new UsageException("--yes, --abort, --finish and --reopen exclude each other");
    }
    if (LogNames.isDefault(name)) {
      throw new UsageException(
          "NAME: the log default keeps the cluster's records, and never moves");
    }
    if (reopen ? to.isGiven() : !(to.isGiven() || abort || (finish && force))) {
      throw new UsageException(
          reopen ? "--reopen takes no --to" : "name the other cluster with --to");
    }
  }

  @Override
  protected VarveClient.Builder configure(VarveClient.Builder builder) {
    return builder.deadline(globals.deadline(DEADLINE));
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    MoveSide source = MoveSide.of(client, name);
    if (reopen) {
      reopen(source, output);
    } else if (finish && !to.isGiven()) {
      finishHere(source, output);
    } else if (!to.isGiven()) {
      abortHere(source, output);
    } else {
      try (VarveClient other = to.connect(globals, output.console().environment())) {
        MoveSide target = MoveSide.of(other, name);
        try {
          run(new LogMover(source, target, force), output);
        } catch (VarveException e) {
          // A call without a response may have sealed the log.
          if (yes && ExitCode.of(e) != ExitCode.REFUSED) {
            warnOfSeal(output);
          }
          if (target.hasFailedWith(e)) {
            output.remark("This error is from the cluster at --to:");
          }
          throw e;
        }
      }
    }
    return ExitCode.DONE;
  }

  private void run(LogMover mover, Output output) {
    LogMove last = mover.source().state();
    if (!abort
        && MoveStatus.isAborted(last)
        && !last.getPeer().equals(mover.target().clusterId())) {
      output.remark(
          "Warning: "
              + KnownCopies.describe(name, last).orElseThrow()
              + ". After this move, the erasure status no longer reports it.");
    }
    if (yes) {
      move(mover, last, output);
    } else if (abort) {
      reportAbort(mover.abort(), List.of(), output);
    } else if (finish) {
      reportFinish(
          mover.finish()
              ? List.of()
              : List.of(
                  "The cluster at --to does not have this log. If another cluster has it, repeat this command with that one; otherwise recover it from a backup with 'varve log restore'"),
          output);
    } else {
      plan(mover, last, output);
    }
  }

  /** What the log will lack at the target, each with its remedy. */
  private List<String> lacksAtTarget(LogMover mover) {
    List<String> lacks = new ArrayList<>();
    lacks.add("Access tokens do not move: create the log's tokens at the target");
    for (Group group : mover.source().prefixGroups()) {
      lacks.add(
          "To get the events of "
              + name
              + ", "
              + MovePlan.name(group)
              + " needs a consumer at the target");
    }
    if (mover.target().formatLevel() < mover.source().formatLevel()) {
      lacks.add(
          "The target is at format level %d, and lacks the features of this cluster's level %d: upgrade it, and run 'varve cluster activate' there"
              .formatted(mover.target().formatLevel(), mover.source().formatLevel()));
    }
    return lacks;
  }

  private void plan(LogMover mover, LogMove last, Output output) {
    String movedTo = last.getMovedTo();
    if (!movedTo.isEmpty()) {
      throw CommandException.refused(
          name
              + " was already released to the cluster "
              + movedTo
              + "; --yes completes that move, and --finish deletes this copy");
    }
    MovePlan plan = MovePlan.of(mover.source(), mover.target());
    if (!force) {
      plan.requireNoRisks();
    }
    warnOfRisks(plan.risks(), output);
    List<String> followUps = lacksAtTarget(mover);
    List<String> groups = plan.groupsToCreate().stream().map(MovePlan::name).toList();
    output.result(
        out -> {
          writeOutcome(out, "planned", followUps);
          out.writeNumberProperty("head", plan.log().getHead());
          out.writeNumberProperty("bytes", plan.log().getBytes());
          out.writeNumberProperty("estimatedPauseSeconds", plan.pauseSeconds());
          Json.writeTexts(out, "risks", plan.risks());
        },
        "%s can move: head %d, %s. Its writers would wait for roughly %d s.%s%s%nNothing was done: add --yes."
            .formatted(
                name,
                plan.log().getHead(),
                Sizes.text(plan.log().getBytes()),
                plan.pauseSeconds(),
                groups.isEmpty() ? "" : " The target would get " + String.join(", ", groups) + ".",
                lines(followUps)));
  }

  private static void warnOfRisks(List<String> risks, Output output) {
    risks.forEach(risk -> output.remark("Warning: " + risk + "."));
  }

  private void move(LogMover mover, LogMove last, Output output) {
    List<String> risks =
        force && last.getState() == MOVE_STATE_OPEN
            ? MovePlan.of(mover.source(), mover.target()).risks()
            : List.of();
    warnOfRisks(risks, output);
    List<String> followUps = new ArrayList<>(lacksAtTarget(mover));
    // A finished move has left no copy here.
    if (last.getState() != MOVE_STATE_UNSPECIFIED) {
      followUps.add(
          "Back up both clusters now, so that a restore knows of the move. Then delete this cluster's copy with --finish: until then, erasures miss it");
    }
    double head = Math.max(1, mover.source().info().getHead());
    ProgressBar bar = new ProgressBar(output).alsoInLogs();
    AtomicBoolean copying = new AtomicBoolean();
    LogMove moved;
    try {
      moved =
          mover.move(events -> {
            copying.set(true);
            bar.show(events, events / head);
          });
    } catch (VarveException | CommandException e) {
      if (copying.get()) {
        warnOfSeal(output);
      }
      throw e;
    } finally {
      bar.clear();
    }
    output.result(
        out -> {
          writeOutcome(out, "moved", followUps);
          out.writeStringProperty("movedTo", moved.getMovedTo());
          out.writeNumberProperty("head", moved.getImage().getHead());
          out.writeStringProperty(
              "chainHash", HexFormat.of().formatHex(moved.getImage().getChainHash().toByteArray()));
          out.writeNumberProperty("seconds", Math.round(bar.seconds() * 1e3) / 1e3);
          Json.writeTexts(out, "risks", risks);
        },
        String.format(
            Locale.ROOT,
            "%s: moved at position %d, in %.1f s.%s",
            name,
            moved.getImage().getHead(),
            bar.seconds(),
            lines(followUps)));
  }

  private void warnOfSeal(Output output) {
    if (!warnedOfSeal) {
      warnedOfSeal = true;
      output.remark(
          name + " may refuse appends until this command is repeated, or run with --abort.");
    }
  }

  /** For when the other cluster is lost, or the log was arriving from a backup. */
  private void abortHere(MoveSide side, Output output) {
    LogMove move = side.state();
    if (move.getState() == MOVE_STATE_ARRIVING) {
      if (!move.getPeer().isEmpty() && !force) {
        throw CommandException.refused(
            name
                + " is arriving from the cluster "
                + move.getPeer()
                + ", which may have released it. Abort there, with --to; if that cluster is lost, add --force");
      }
      side.advance(step(MOVE_STEP_DISCARD, move.getNumber()));
      reportAbort(true, List.of(), output);
    } else if (move.getMovedTo().isEmpty()) {
      boolean unsealed = LogMover.unseal(side);
      LogMove aborted = side.state();
      if (force) {
        LogMover.confirmDiscard(side, aborted);
      }
      if (force && !unsealed && MoveStatus.isAborted(aborted)) {
        report(
            "unchanged",
            "any copy in the cluster " + aborted.getPeer() + " now counts as deleted",
            List.of(DESTROY_DISKS),
            output);
        return;
      }
      reportAbort(
          unsealed,
          MoveStatus.isAborted(aborted)
              ? List.of(
                  force
                      ? "The target's partial copy now counts as deleted. " + DESTROY_DISKS
                      : "The target keeps its partial copy until you repeat this with --to")
              : List.of(),
          output);
    } else {
      throw LogMover.tooLate(side);
    }
  }

  /** For when the other cluster is lost. */
  private void finishHere(MoveSide side, Output output) {
    LogMove move = side.state();
    if (move.getState() == MOVE_STATE_RELEASED) {
      side.advance(step(MOVE_STEP_FINISH, move.getNumber()));
      reportFinish(List.of(), output);
    } else if (move.getFormerCopy()) {
      side.advance(step(MOVE_STEP_CONFIRM_FINISH, move.getArrival()));
      report(
          "finished",
          "the former cluster's copy now counts as deleted",
          List.of(DESTROY_DISKS),
          output);
    } else {
      report("unchanged", "there is no move to finish here", List.of(), output);
    }
  }

  private void reopen(MoveSide side, Output output) {
    LogMove move = side.state();
    if (move.getState() != MOVE_STATE_RELEASED) {
      throw CommandException.refused(
          name + " is " + MoveStatus.word(move) + " here; only a released copy can be reopened");
    }
    String risk =
        "lacks the events appended in the cluster "
            + move.getMovedTo()
            + ", and erasures made there are not repeated";
    List<String> groups = side.groups().stream().map(group -> group.getName().getName()).toList();
    if (!groups.isEmpty()) {
      risk +=
          ". New events reuse the lost events' versions, so where the groups "
              + String.join(", ", groups)
              + " have reacted to those in other logs, reactions to the new ones count as done and are not appended";
    }
    if (!force) {
      throw CommandException.refused(
          "this copy of " + name + " " + risk + ". Nothing was done: add --force");
    }
    side.advance(step(MOVE_STEP_REOPEN, move.getNumber() + 1));
    report("reopened", "reopened under a new identity", List.of("It " + risk), output);
  }

  private void reportAbort(boolean aborted, List<String> followUps, Output output) {
    report(
        aborted ? "aborted" : "unchanged",
        aborted ? "the move is aborted" : "no move is under way",
        followUps,
        output);
  }

  private void reportFinish(List<String> more, Output output) {
    List<String> followUps = new ArrayList<>(more);
    followUps.add(
        "Back this cluster up, so that a restore knows of the move. Its earlier backups keep the log's events until you delete them");
    report(
        "finished",
        "this cluster's copy is deleted; 'varve erase status' shows when it is purged",
        followUps,
        output);
  }

  private void report(String outcome, String text, List<String> followUps, Output output) {
    output.result(
        out -> writeOutcome(out, outcome, followUps), name + ": " + text + "." + lines(followUps));
  }

  private static String lines(List<String> followUps) {
    return followUps.stream().map(line -> "\n" + line + ".").collect(Collectors.joining());
  }

  private void writeOutcome(JsonGenerator out, String outcome, List<String> followUps) {
    out.writeStringProperty("outcome", outcome);
    out.writeStringProperty("log", name);
    Json.writeTexts(out, "followUps", followUps);
  }
}
