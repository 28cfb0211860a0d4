package io.varve.node.restore;

import io.varve.node.records.MoveRecord;
import io.varve.node.removal.ErasureRecord;
import io.varve.proto.features.Capability;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.replicated.v1.MoveLog;
import io.varve.proto.v1.LogMove;
import io.varve.proto.v1.MoveState;
import io.varve.proto.v1.NewEvent;
import io.varve.statemachine.CatalogEntry;
import io.varve.statemachine.core.StoreCore;
import io.varve.statemachine.store.restore.RestoredStore;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Decides which logs of a restored store have moved away. The highest move number wins. Not
 * thread-safe.
 */
final class MoveReplay {
  /** The order of the states within one move. */
  private static final List<MoveState> ORDER =
      List.of(
          MoveState.MOVE_STATE_ARRIVING,
          MoveState.MOVE_STATE_SEALED,
          MoveState.MOVE_STATE_RELEASED,
          MoveState.MOVE_STATE_UNSPECIFIED,
          MoveState.MOVE_STATE_OPEN);

  private static final Comparator<LogMove> AGE =
      Comparator.comparingLong(LogMove::getNumber)
          .thenComparingInt(move -> ORDER.indexOf(move.getState()));

  private final StoreCore core;
  private final Set<String> movedInFork = new TreeSet<>();
  private final Map<String, LogMove> newest = new TreeMap<>();
  private final Map<String, LogMove> atRestorePoint;

  /**
   * Starts with the store's own records. Its moves must have been {@linkplain
   * RestoredStore#endMoves ended}.
   */
  MoveReplay(StoreCore core) {
    this.core = core;
    MoveRecord.ALL.all(core.reader(), "").forEach(this::keepNewest);
    this.atRestorePoint = Map.copyOf(newest);
  }

  /** Adds a record that the store lacks. */
  void add(NewEvent event, MoveRecord record) {
    if (!event.getTagsList().contains(ErasureRecord.OTHER_BRANCH)) {
      keepNewest(record);
    } else if (!record.move().getMovedTo().isEmpty()) {
      movedInFork.add(record.log());
    }
  }

  /** The logs that are served although a fork of this history has moved them. */
  List<String> movedInFork() {
    return movedInFork.stream()
        .filter(name ->
            core.logs().find(name).filter(log -> !log.dropped() && log.isOpen()).isPresent())
        .toList();
  }

  private void keepNewest(MoveRecord record) {
    newest.merge(
        record.log(),
        record.move(),
        (known, later) -> AGE.compare(later, known) >= 0 ? later : known);
  }

  /** The cluster to which a log has moved, or may have, since a seal's outcome is unknown. */
  Optional<String> movedTo(String log) {
    return Optional.ofNullable(newest.get(log))
        .map(move ->
            move.getState() == MoveState.MOVE_STATE_SEALED ? move.getPeer() : move.getMovedTo())
        .filter(cluster -> !cluster.isEmpty());
  }

  /** Compares the store with the newest records. Call it before {@link #finish}. */
  LogGaps gaps(List<String> droppedBeforeBackup) {
    List<String> arrivedLater = new ArrayList<>();
    List<String> partlyArrived = new ArrayList<>();
    List<String> lackingSettings = new ArrayList<>();
    List<String> movedAway = new ArrayList<>();
    newest.forEach((name, move) -> {
      Optional<CatalogEntry> entry = core.logs().find(name);
      if (entry.filter(CatalogEntry::dropped).isPresent()) {
        return;
      }
      Optional<LogMove> copy = entry.filter(CatalogEntry::isComplete).map(CatalogEntry::move);
      LogMove before = atRestorePoint.getOrDefault(name, LogMove.getDefaultInstance());
      if (move.getState() == MoveState.MOVE_STATE_OPEN
          || move.getState() == MoveState.MOVE_STATE_SEALED) {
        if (copy.isEmpty()) {
          arrivedLater.add(name);
        } else if (copy.get().getArrival() < move.getArrival()) {
          // Without a peer, a restored cluster has only recovered the log from a backup.
          if (!move.getPeer().isEmpty()) {
            arrivedLater.add(name);
          }
        } else if (before.getArrival() < move.getArrival()) {
          lackingSettings.add(name);
        }
      } else if (move.getState() == MoveState.MOVE_STATE_ARRIVING) {
        partlyArrived.add(name);
      } else if (copy.isEmpty() && !move.getMovedTo().isEmpty() && before.getMovedTo().isEmpty()) {
        movedAway.add(name);
      }
    });
    return new LogGaps(
        arrivedLater, partlyArrived, lackingSettings, movedAway, droppedBeforeBackup);
  }

  /** Writes the resulting states. Returns the logs that the store has but does not serve. */
  List<String> finish() {
    List<String> released = newest.keySet().stream().filter(this::isReleased).toList();
    newest.forEach(this::write);
    return released;
  }

  private boolean isReleased(String name) {
    return movedTo(name).isPresent()
        && core.logs().find(name).filter(log -> !log.dropped() && log.isComplete()).isPresent();
  }

  private void write(String name, LogMove recorded) {
    Optional<CatalogEntry> entry = core.logs().find(name);
    LogMove current = entry.map(CatalogEntry::move).orElse(LogMove.getDefaultInstance());
    LogMove.Builder next = recorded.toBuilder().setMovedTo(movedTo(name).orElse(""));
    if (entry.filter(CatalogEntry::dropped).isPresent()) {
      next.setState(current.getState());
    } else if (entry.filter(CatalogEntry::isComplete).isPresent()) {
      next.setState(isReleased(name) ? MoveState.MOVE_STATE_RELEASED : MoveState.MOVE_STATE_OPEN);
    } else {
      next.clearState().setMovedTo(movedTo(name).orElse(current.getMovedTo()));
      // A copy in another cluster is the only one now, and must not be finished.
      if (recorded.getMovedTo().isEmpty()) {
        next.clearArrival().clearFormerCopy();
      }
    }
    MoveLog.Builder step = MoveRecord.step(name, current, next, Instant.now());
    OfflineCommands commands = new OfflineCommands(core);
    commands.activate(Capability.MOVES);
    commands.apply(Command.newBuilder().setMoveLog(step), Capability.MOVES);
  }
}
