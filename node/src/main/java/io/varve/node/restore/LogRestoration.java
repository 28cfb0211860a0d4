package io.varve.node.restore;

import io.varve.node.records.CommandFactory;
import io.varve.node.removal.ErasureRecord;
import io.varve.node.restore.Restoration.LaterRecords;
import io.varve.proto.v1.Append;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.StoreOptions;
import io.varve.statemachine.core.StoreCore;
import io.varve.statemachine.store.restore.RestoreCut;
import io.varve.statemachine.store.restore.RestorePoint;
import io.varve.statemachine.store.restore.RestoredStore;
import io.varve.statemachine.store.restore.RestoredStore.RestoreResult;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;

/**
 * Prepares one log in a temporary copy of a backup, from where it is sent to a running cluster. Not
 * thread-safe.
 */
public final class LogRestoration implements AutoCloseable {
  /**
   * A prepared log.
   *
   * @param position the last restored position
   * @param cut empty unless the copy is exact
   * @param movedTo the cluster to which the log has moved, whose erasures are unknown
   * @param droppedIndexes the indexes that were dropped after that position
   */
  public record Result(
      long position,
      boolean maySplitAppend,
      Optional<RestoreResult> cut,
      Replay.Result replayed,
      Optional<String> movedTo,
      List<String> droppedIndexes) {}

  private final Path directory;
  private final String name;
  private final String as;
  private final Function<UUID, LaterRecords> later;
  private final boolean spare;
  private StoreCore store;

  /**
   * Opens the store.
   *
   * @param as the copy's name
   * @param later the records to repeat, given the log's lineage
   * @param spare whether to keep the log if it was dropped later
   */
  public LogRestoration(
      Path directory, String name, String as, Function<UUID, LaterRecords> later, boolean spare) {
    this.directory = directory;
    this.name = name;
    this.as = as;
    this.later = later;
    this.spare = spare;
    RestoredStore.endMoves(directory);
    this.store = open();
  }

  /** The store, which {@link #prepareImage} replaces. */
  public StoreCore store() {
    return store;
  }

  /** The log, unless the backup lacks it or it was dropped again. */
  public Optional<LogReader> log() {
    return store.logs().readable(name);
  }

  /** Prepares a copy of the events alone, which must end at the result's position. */
  public Result prepareEvents(RestorePoint until) throws IOException {
    UncutLog uncut = UncutLog.of(log().orElseThrow());
    RestoreCut cut = store.restored(name).cut();
    long position = cut.position(until);
    return replay(uncut, position, cut.maySplitAppend(position), Optional.empty());
  }

  /** Prepares an exact copy: cuts the log, and gives it a new identity. */
  public Result prepareImage(RestorePoint until, boolean pauseTimers) throws IOException {
    UncutLog uncut = UncutLog.of(log().orElseThrow());
    store.close();
    RestoreResult cut = RestoredStore.beginLog(directory, name, as, until, CommandFactory.seed());
    store = open();
    OfflineCommands commands = new OfflineCommands(store);
    commands.apply(
        CommandFactory.append(
            name,
            Append.newBuilder().addEvents(uncut.copyRecord(cut, until, name)),
            Instant.now()));
    if (pauseTimers) {
      commands.pauseTimers(name);
    }
    Result result = replay(uncut, cut.position(), cut.maySplitAppend(), Optional.of(cut));
    // Closing writes the index tails, which the image needs.
    store.close();
    store = open();
    return result;
  }

  private Result replay(
      UncutLog uncut, long position, boolean maySplitAppend, Optional<RestoreResult> cut)
      throws IOException {
    Replay replay = new Replay(store, name::equals);
    cut.ifPresent(log -> replay.cutBack(Map.of(name, log)));
    later
        .apply(uncut.lineage())
        .read(
            store.reader().head(),
            event ->
                replay.add(
                    Restoration.repeated(event),
                    log -> spare || event.getTagsList().contains(ErasureRecord.SPARED)));
    return new Result(
        position,
        maySplitAppend,
        cut,
        replay.finish().forCopy(as),
        replay.moves().movedTo(name),
        uncut.indexesDroppedAfter(position));
  }

  private StoreCore open() {
    return StoreCore.open(directory, StoreOptions.defaults());
  }

  @Override
  public void close() {
    store.close();
  }
}
