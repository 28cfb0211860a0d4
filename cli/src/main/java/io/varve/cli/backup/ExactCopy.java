package io.varve.cli.backup;

import static io.varve.cli.moves.MoveSide.step;
import static io.varve.proto.v1.MoveState.MOVE_STATE_ARRIVING;
import static io.varve.proto.v1.MoveState.MOVE_STATE_UNSPECIFIED;
import static io.varve.proto.v1.MoveStep.MOVE_STEP_DISCARD;
import static io.varve.proto.v1.MoveStep.MOVE_STEP_OPEN;
import static io.varve.proto.v1.MoveStep.MOVE_STEP_RESERVE;

import io.varve.cli.command.CommandException;
import io.varve.cli.command.Output;
import io.varve.cli.command.ProgressBar;
import io.varve.cli.moves.MoveSide;
import io.varve.client.VarveClient;
import io.varve.client.VarveException;
import io.varve.node.disk.NodeIdentity;
import io.varve.node.groups.GroupImages;
import io.varve.node.moves.ImageReader;
import io.varve.node.moves.MoveStatus;
import io.varve.node.records.RestoreRecords;
import io.varve.proto.features.Capability;
import io.varve.proto.v1.DescribeMoveResponse;
import io.varve.proto.v1.ImageChunk;
import io.varve.proto.v1.ImageProgress;
import io.varve.proto.v1.ImageSummary;
import io.varve.proto.v1.LogMove;
import io.varve.statemachine.CatalogEntry;
import io.varve.statemachine.LogImage;
import io.varve.statemachine.core.StoreCore;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Sends the image of a backup's log to the running cluster, where it is invisible until it is
 * complete.
 */
final class ExactCopy {
  private final MoveSide cluster;
  private final String as;

  /** Refuses a name that is taken, before the backup is fetched. */
  ExactCopy(VarveClient client, String as, boolean force) {
    this.cluster = MoveSide.of(client, as);
    this.as = as;
    DescribeMoveResponse known = cluster.describe(false);
    LogMove move = known.getMove();
    boolean vacant = move.getState() == MOVE_STATE_UNSPECIFIED || isFromBackup(move);
    if (known.getDropped() || !vacant || (!move.getMovedTo().isEmpty() && !force)) {
      throw CommandException.invalid(
          "--as must name a new log, and "
              + as
              + " is "
              + (known.getDropped() ? "dropped" : MoveStatus.word(move))
              + " in this cluster"
              + (vacant && !known.getDropped()
                  ? ". If the cluster that it moved to no longer serves it, add --force"
                  : ""),
          "--as");
    }
  }

  private static boolean isFromBackup(LogMove move) {
    return move.getState() == MOVE_STATE_ARRIVING && move.getPeer().isEmpty();
  }

  /** Refuses a cluster whose format level is too low. */
  void requireLevel(Capability used) {
    cluster.requireLevel(used);
  }

  /** Copies a log of a store that nothing changes any more, and returns the copy's summary. */
  ImageSummary send(StoreCore store, String from, Output output) {
    CatalogEntry log = store.logs().find(from).orElseThrow();
    cluster
        .lackOfSpace(store.logs().bytes(log))
        .ifPresent(why -> {
          throw CommandException.refused(why);
        });
    store.logs().readImage(log, LogImage::capabilities).forEach(cluster::requireLevel);
    if (GroupImages.hasFormerFilters(store.logs(), from)) {
      cluster.requireLevel(Capability.GROUP_FILTERS);
    }
    if (!from.equals(as)) {
      store.restored(from).renameMarks(from, as, id -> GroupImages.idInCopy(id, as));
    }
    LogMove before = cluster.state();
    if (isFromBackup(before)) {
      // An interrupted copy has another identity, and may lack newer erasures.
      cluster.advance(step(MOVE_STEP_DISCARD, before.getNumber()));
    }
    try {
      return transfer(store, log, before.getNumber() + 1, output);
    } catch (VarveException e) {
      output.remark(
          as
              + " may be left as a partial copy, which serves nothing: repeat this command, or run 'varve log move "
              + as
              + " --abort'.");
      throw e;
    }
  }

  private ImageSummary transfer(StoreCore store, CatalogEntry log, long number, Output output) {
    ImageReader image = new ImageReader(store.logs(), log, as);
    double events = store.logs().readImage(log, LogImage::events);
    ProgressBar bar = new ProgressBar(output).alsoInLogs();
    // Chunks of a concurrent restore must not be mixed with these.
    Set<ImageProgress> own = new HashSet<>(Set.of(ImageProgress.getDefaultInstance()));
    LogMove arrived =
        cluster.receive(
            cluster.advance(step(MOVE_STEP_RESERVE, number)),
            at -> {
              requireOwn(own.remove(at));
              ImageChunk chunk = image.read(at);
              own.add(chunk.getTo());
              return CompletableFuture.completedFuture(chunk);
            },
            true,
            done -> bar.show(done, done / events));
    bar.clear();
    requireOwn(own.contains(arrived.getProgress()));
    LogMove.Builder original =
        LogMove.newBuilder()
            .setLineage(NodeIdentity.bytes(RestoreRecords.lineage(store.logs().reader(log))));
    return cluster.advance(step(MOVE_STEP_OPEN, number).setPeerMove(original)).getImage();
  }

  private void requireOwn(boolean isOwn) {
    if (!isOwn) {
      throw CommandException.refused("another command is restoring " + as);
    }
  }
}
