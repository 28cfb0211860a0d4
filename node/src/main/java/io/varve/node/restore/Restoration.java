package io.varve.node.restore;

import io.varve.files.PrivateFiles;
import io.varve.node.config.ClusterConfig;
import io.varve.node.config.DataLayout;
import io.varve.node.config.MemberConfig;
import io.varve.node.disk.NodeIdentity;
import io.varve.node.disk.NodeIdentity.Stage;
import io.varve.node.groups.RestoredGroups;
import io.varve.node.membership.Members;
import io.varve.node.membership.RosterRecords;
import io.varve.node.raft.RaftStorageFiles;
import io.varve.node.records.CommandFactory;
import io.varve.node.records.MoveRecord;
import io.varve.node.removal.ErasureRecord;
import io.varve.proto.features.Capability;
import io.varve.proto.peer.v1.Belonging;
import io.varve.proto.peer.v1.Roster;
import io.varve.proto.peer.v1.RosterEntry;
import io.varve.proto.replicated.v1.AppendBatch;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.RecordedEvent;
import io.varve.sources.LogNames;
import io.varve.sources.SystemSource;
import io.varve.statemachine.AppendOutcome;
import io.varve.statemachine.CatalogEntry;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.core.StoreCore;
import io.varve.statemachine.snapshot.FileTrees;
import io.varve.statemachine.snapshot.SnapshotDirectory;
import io.varve.statemachine.store.LogStore;
import io.varve.statemachine.store.compaction.StoreRewriter;
import io.varve.statemachine.store.restore.RestoreException;
import io.varve.statemachine.store.restore.RestorePoint;
import io.varve.statemachine.store.restore.RestoredStore;
import io.varve.statemachine.store.restore.RestoredStore.RestoreResult;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Founds a new cluster from a copy of another cluster's store, under a new log identity. The
 * restored node is initially the only voter; the others join with empty disks.
 *
 * <p>The data directory gets a Raft log that starts at the restore and an immediate snapshot, which
 * joining nodes receive.
 */
public final class Restoration {

  /** The first term of the new Raft log. */
  private static final long TERM = 1;

  /** Entries that file systems create in the root of a volume. */
  private static final Set<String> NOT_OURS = Set.of("lost+found");

  private final ClusterConfig config;
  private final Set<String> spared;
  private final boolean pauseTimers;
  private final UUID clusterId = UUID.randomUUID();
  private final UUID logIdentity = UUID.randomUUID();

  private Restoration(ClusterConfig config, Set<String> spared, boolean pauseTimers) {
    this.pauseTimers = pauseTimers;
    this.spared = spared;
    this.config = config;
  }

  /** Makes a copy of a store. */
  @FunctionalInterface
  public interface Copy {
    /**
     * Writes the store's files.
     *
     * @param directory the existing target, which may hold files of an unfinished restore
     * @throws IOException if reading or writing fails
     */
    void into(Path directory) throws IOException;
  }

  /** The revocations, erasures and drops that are stored beside the backups. */
  @FunctionalInterface
  public interface LaterRecords {
    /** Reads the records that the default log lacks when restored up to {@code position}. */
    void read(long position, Consumer<RecordedEvent> action) throws IOException;
  }

  /**
   * The result of a restore.
   *
   * @param clusterId the new cluster's id
   * @param logIdentity the log's new identity
   * @param logs the restored part of each log, by name
   * @param head the new head, including the restore's own records
   * @param revokedAgain the number of later revocations that were replayed
   * @param members the ids of the cluster's members
   * @param movedInFork the logs that are served although a fork of this history has moved them
   * @param moved the restored logs that are not served, because they have moved or were sealed
   * @param pausedBefore the logs whose timers were already paused in the backup
   * @param droppedIndexes the indexes that were dropped after the restore point, as "LOG NAME"
   * @param formatLevel the active level, which may be below this release's
   */
  public record Result(
      UUID clusterId,
      UUID logIdentity,
      Map<String, RestoreResult> logs,
      long head,
      int revokedAgain,
      List<String> members,
      Replay.Result replayed,
      List<String> movedInFork,
      List<String> moved,
      RestoredTimers timers,
      List<String> pausedBefore,
      List<String> droppedIndexes,
      LogGaps gaps,
      int formatLevel) {

    /** Returns the restored part of the default log. */
    public RestoreResult taken() {
      return logs.get(LogNames.DEFAULT);
    }
  }

  /**
   * Restores into this node's empty data directory. A rejected restore leaves nothing behind. After
   * a kill or an I/O error, copied files are kept for the next run.
   *
   * @param config the configuration of the node, which must be stopped
   * @param revocations the records to replay on the restored state
   * @param spared the logs whose drops are not replayed
   * @param pauseTimers whether all logs start with their timers paused
   * @throws RestoreException if the directory is not empty, or the copy lacks the requested data
   */
  public static Result run(
      ClusterConfig config,
      Copy copy,
      RestorePoint until,
      LaterRecords revocations,
      Set<String> spared,
      boolean pauseTimers) {
    if (!config.founds()) {
      throw new RestoreException(
          config.nodeId()
              + " is not among the configured members, which belong to the restored cluster");
    }
    requireEmpty(config);
    Restoration restoration = new Restoration(config, spared, pauseTimers);
    try {
      return restoration.run(copy, until, revocations);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (RuntimeException | Error e) {
      removeUnfinished(config);
      throw e;
    }
  }

  private static void requireEmpty(ClusterConfig config) {
    if (isUnfinished(config)) {
      removeAllButTheStore(config);
    }
    List<Path> resumed =
        isUnfinished(config) ? List.of(config.storeDirectory(), config.restoringFile()) : List.of();
    List<String> found =
        FileTrees.children(config.dataDirectory()).stream()
            .map(path -> path.getFileName().toString())
            .filter(name ->
                !NOT_OURS.contains(name) && !resumed.contains(config.dataDirectory().resolve(name)))
            .toList();
    if (!found.isEmpty()) {
      throw new RestoreException(
          config.dataDirectory() + " is not empty: it has " + String.join(", ", found));
    }
  }

  /** Whether the directory holds an interrupted restore, which belongs to no cluster. */
  public static boolean isUnfinished(ClusterConfig config) {
    return Files.exists(config.restoringFile()) && !Files.exists(config.identityFile());
  }

  private static void removeUnfinished(ClusterConfig config) {
    FileTrees.delete(config.storeDirectory());
    removeAllButTheStore(config);
    FileTrees.delete(config.restoringFile());
  }

  private static void removeAllButTheStore(ClusterConfig config) {
    FileTrees.delete(config.raftDirectory());
    FileTrees.delete(config.identityFile().resolveSibling("identity.new"));
  }

  private Result run(Copy copy, RestorePoint until, LaterRecords revocations) throws IOException {
    Path store = config.storeDirectory().resolve("1");
    PrivateFiles.createDirectory(config.dataDirectory());
    Files.write(config.restoringFile(), new byte[0]);
    FileTrees.syncDirectory(config.dataDirectory());
    Files.createDirectories(store);
    copy.into(store);
    FileTrees.delete(DataLayout.purgedFile(store));
    Map<String, UncutLog> uncut = readUncut(store);
    Map<String, RestoreResult> logs =
        RestoredStore.begin(store, config.tuning().store(), until, NodeIdentity.bytes(logIdentity));
    for (String name : spared) {
      if (LogNames.isDefault(name) || !logs.containsKey(name)) {
        throw new RestoreException(
            "it has no log named " + name + " to spare; an earlier backup may");
      }
    }
    Result result;
    try (StoreCore core = StoreCore.open(store, config.tuning().store())) {
      result = replay(core, logs, uncut, until, revocations);
      purge(core, logs.values());
      beginRaftLog(core);
    }
    FileTrees.sync(config.storeDirectory());
    FileTrees.syncDirectory(config.dataDirectory());
    new NodeIdentity(
            config.nodeId(), clusterId, Stage.VOTER, List.of(config.nodeId()), Optional.empty())
        .store(config.identityFile());
    FileTrees.delete(config.restoringFile());
    return result;
  }

  private Map<String, UncutLog> readUncut(Path store) {
    RestoredStore.endMoves(store);
    Map<String, UncutLog> logs = new HashMap<>();
    try (StoreCore core = StoreCore.open(store, config.tuning().store())) {
      if (!core.reader().logIdentity().isEmpty()) {
        core.logs()
            .all()
            .forEach(log -> logs.put(log.name(), UncutLog.of(core.logs().reader(log))));
      }
    }
    return logs;
  }

  private Result replay(
      StoreCore core,
      Map<String, RestoreResult> logs,
      Map<String, UncutLog> uncut,
      RestorePoint until,
      LaterRecords later)
      throws IOException {
    long position = logs.get(LogNames.DEFAULT).position();
    List<NewEvent> revoked = new ArrayList<>();
    Set<String> droppedBeforeBackup = new TreeSet<>();
    later.read(
        position,
        event -> {
          if (SystemSource.onRestore(event.getSource()) == SystemSource.OnRestore.REVOKE) {
            // The metadata says whether readmitting a device's user undoes the revocation.
            revoked.add(repeated(event).toBuilder().setMetadata(event.getMetadata()).build());
          }
          droppedLog(event)
              .flatMap(core.logs()::find)
              .filter(CatalogEntry::dropped)
              .ifPresent(log -> droppedBeforeBackup.add(log.name()));
        });
    note(core, logs, name -> uncut.get(name).restoreRecord(logs.get(name), until), revoked);
    List<String> pausedBefore =
        logs.keySet().stream()
            .filter(name -> find(core, name).orElseThrow().timersPaused())
            .toList();
    OfflineCommands commands = new OfflineCommands(core);
    if (pauseTimers) {
      logs.keySet().forEach(commands::pauseTimers);
    }

    Replay replay = new Replay(core, name -> true);
    replay.cutBack(logs);
    later.read(position, event -> replay.add(repeated(event), spared::contains));
    Replay.Result replayed = replay.finish();
    RestoredGroups.forgetDropped(core, commands::apply);
    LogGaps gaps = replay.moves().gaps(List.copyOf(droppedBeforeBackup));
    List<String> moved = replay.moves().finish();

    RestoredTimers timers = RestoredTimers.NONE;
    List<String> droppedIndexes = new ArrayList<>();
    for (String name : logs.keySet()) {
      Optional<LogReader> served = find(core, name);
      if (served.isPresent()) {
        timers = timers.plus(RestoredTimers.of(served.get(), logs.get(name).cut() > 0));
        uncut
            .get(name)
            .indexesDroppedAfter(logs.get(name).position())
            .forEach(index -> droppedIndexes.add(name + " " + index));
      }
    }
    return new Result(
        clusterId,
        logIdentity,
        logs,
        core.reader().head(),
        revoked.size(),
        config.memberIds(),
        replayed,
        replay.moves().movedInFork(),
        moved,
        timers,
        pausedBefore,
        droppedIndexes,
        gaps,
        core.reader().formatLevel());
  }

  /** The log that a record drops, unless the record is a fork's. */
  private static Optional<String> droppedLog(RecordedEvent event) {
    return SystemSource.onRestore(event.getSource()) == SystemSource.OnRestore.ERASE
            && !event.getTagsList().contains(ErasureRecord.OTHER_BRANCH)
        ? ErasureRecord.ALL
            .decode(event.getType(), event.getKey(), event.getData())
            .filter(ErasureRecord::dropped)
            .map(ErasureRecord::log)
        : Optional.empty();
  }

  private static Optional<LogReader> find(StoreCore core, String name) {
    return core.logs().readable(name);
  }

  /**
   * Removes erased, deleted and cut events from the files. The backed-up node may not have purged
   * its files yet, and no later erasure could select a cut event.
   */
  private static void purge(StoreCore core, Collection<RestoreResult> logs) {
    if (logs.stream().anyMatch(log -> log.position() < log.head())
        || ErasureRecord.ALL.version(core.reader()) > 0
        || MoveRecord.ALL.version(core.reader()) > 0) {
      try (StoreRewriter files = core.rewriting()) {
        files.everything();
        files.manifest();
      }
    }
  }

  private void beginRaftLog(StoreCore core) throws IOException {
    long index = core.appliedIndex();
    RaftStorageFiles files = new RaftStorageFiles(config.raftDirectory(), clusterId);
    files.formatFor(config.self(), TERM, index);
    SnapshotDirectory snapshots = files.snapshots();
    Path snapshot = snapshots.prepare(TERM, index);
    core.checkpoint(snapshot);
    snapshots.complete(TERM, index, LogStore.tables(snapshot));
    snapshots.publish(TERM, index);
  }

  /** Converts a record stored with the backups to an event for the restored log. */
  public static NewEvent repeated(RecordedEvent event) {
    return NewEvent.newBuilder()
        .setSource(event.getSource())
        .setType(event.getType())
        .setKey(event.getKey())
        .setTombstone(event.getTombstone())
        .addAllTags(event.getTagsList())
        .setContentType(event.getContentType())
        .setData(event.getData())
        .setOccurred(event.hasOccurred() ? event.getOccurred() : event.getRecorded())
        .build();
  }

  /** Applies the new cluster's first entry, which records the restore in each log. */
  private void note(
      StoreCore core,
      Map<String, RestoreResult> logs,
      Function<String, NewEvent> record,
      List<NewEvent> revocations) {
    Append.Builder append =
        Append.newBuilder().addEvents(record.apply(LogNames.DEFAULT)).addAllEvents(revocations);
    membership(RosterRecords.read(core.reader()), append);
    Command.Builder command = CommandFactory.append(append, Instant.now());
    if (logs.size() > 1) {
      AppendBatch.Builder batch =
          command
              .setFormat(Capability.LOGS.level())
              .getAppendBatchBuilder()
              .addAllLogs(logs.keySet());
      logs.keySet().stream()
          .skip(1)
          .forEach(name -> batch.addAppendsBuilder().addEvents(record.apply(name)));
    }
    for (AppendOutcome outcome : core.apply(TERM, 0, command.build().toByteString()).outcomes()) {
      if (!(outcome instanceof AppendOutcome.Appended)) {
        throw new IllegalStateException("the restore cannot be recorded: " + outcome);
      }
    }
  }

  /** Replaces the stored membership, if any, with that of the new cluster. */
  private void membership(Roster before, Append.Builder append) {
    if (before.getVersion() == 0) {
      return;
    }
    for (RosterEntry entry : before.getEntriesList()) {
      if (config.member(entry.getId()).isEmpty()
          && entry.getBelonging() != Belonging.BELONGING_REMOVED) {
        append.addEvents(
            RosterRecords.event(
                entry.toBuilder().setBelonging(Belonging.BELONGING_REMOVED).build()));
      }
    }
    for (MemberConfig member : config.members()) {
      append.addEvents(RosterRecords.event(Members.entry(member, Belonging.BELONGING_VOTER)));
    }
  }
}
