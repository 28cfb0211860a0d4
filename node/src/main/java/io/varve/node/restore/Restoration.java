package io.varve.node.restore;

import com.google.common.collect.Maps;
import io.varve.node.config.ClusterConfig;
import io.varve.node.config.DataLayout;
import io.varve.node.config.MemberConfig;
import io.varve.node.disk.NodeIdentity;
import io.varve.node.disk.NodeIdentity.Stage;
import io.varve.node.groups.RestoredGroups;
import io.varve.node.membership.Members;
import io.varve.node.membership.RosterLog;
import io.varve.node.raft.RaftStorageFiles;
import io.varve.node.records.Stamps;
import io.varve.node.removal.ErasureReplay;
import io.varve.node.restore.RestoreLog.Restored;
import io.varve.proto.peer.v1.Belonging;
import io.varve.proto.peer.v1.Roster;
import io.varve.proto.peer.v1.RosterEntry;
import io.varve.proto.replicated.v1.AppendBatch;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.RecordedEvent;
import io.varve.sources.LogNames;
import io.varve.sources.OwnSource;
import io.varve.statemachine.FormatLevel;
import io.varve.statemachine.Outcome;
import io.varve.statemachine.core.StoreCore;
import io.varve.statemachine.snapshot.FileTrees;
import io.varve.statemachine.snapshot.SnapshotDirectory;
import io.varve.statemachine.store.LogStore;
import io.varve.statemachine.store.RestoreException;
import io.varve.statemachine.store.RestorePoint;
import io.varve.statemachine.store.RestoredStore;
import io.varve.statemachine.store.RestoredStore.TakenOver;
import io.varve.statemachine.store.Rewriting;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * Founds a new cluster on a copy of another one's store: everything is there, under a new log
 * identity. At first one node has it and votes; the others join it with empty disks.
 *
 * <p>The node's directory is as if its Raft log had begun with the restore and a snapshot had been
 * taken at once, so that whoever joins is given that snapshot.
 */
public final class Restoration {

  /** In which the new group's Raft log begins. */
  private static final long TERM = 1;

  /** File systems put it into the root of each volume. */
  private static final Set<String> NOT_OURS = Set.of("lost+found");

  private final ClusterConfig config;
  private final Set<String> spared;
  private final UUID clusterId = UUID.randomUUID();
  private final UUID logIdentity = UUID.randomUUID();

  private Restoration(ClusterConfig config, Set<String> spared) {
    this.spared = spared;
    this.config = config;
  }

  /** Makes a copy of a store. */
  @FunctionalInterface
  public interface Copy {
    /**
     * Writes the store's files.
     *
     * @param directory where to; it exists, and may hold what an unfinished restore left
     * @throws IOException if they cannot be read or written
     */
    void into(Path directory) throws IOException;
  }

  /** The revocations, erasures and drops that are stored beside the backups. */
  @FunctionalInterface
  public interface LaterRecords {
    /** Reads those that the default log lacks if it is restored up to a position. */
    void read(long position, Consumer<RecordedEvent> action) throws IOException;
  }

  /**
   * What was restored.
   *
   * @param clusterId the new cluster's id
   * @param logIdentity the log's new identity
   * @param logs what was taken over of each log, by name
   * @param appendIdsAfter the append ids of events at or below this position are not known any more
   * @param head the newest position now: the restore itself stands in the log
   * @param revokedAgain how many revocations from after the restored state were repeated
   * @param members ids of the nodes that belong to the cluster
   * @param erasedAgain how many events were erased that the restored state had
   * @param droppedAgain the logs that were dropped that it had
   * @param toRepeat the erasures that only the operator can repeat
   */
  public record Result(
      UUID clusterId,
      UUID logIdentity,
      Map<String, TakenOver> logs,
      long appendIdsAfter,
      long head,
      int revokedAgain,
      List<String> members,
      long erasedAgain,
      List<String> droppedAgain,
      List<ErasureReplay.ToRepeat> toRepeat) {

    /** What was taken over of the default log. */
    public TakenOver taken() {
      return logs.get(LogNames.DEFAULT);
    }
  }

  /**
   * Restores into this node's empty data directory. After a refusal nothing of it stays. After a
   * kill, or a failure to read or write, what was copied stays for the next run.
   *
   * @param config the node's, which must not run
   * @param revocations what is repeated in the restored state
   * @param spared the logs whose drops are not repeated
   * @throws RestoreException if the directory is not empty, or the copy does not have what is asked
   *     for
   */
  public static Result run(
      ClusterConfig config,
      Copy copy,
      RestorePoint until,
      LaterRecords revocations,
      Set<String> spared) {
    if (!config.founds()) {
      throw new RestoreException(
          config.nodeId()
              + " is not among the configured members, which belong to the restored cluster");
    }
    requireEmpty(config);
    Restoration restoration = new Restoration(config, spared);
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
            .filter(
                name ->
                    !NOT_OURS.contains(name)
                        && !resumed.contains(config.dataDirectory().resolve(name)))
            .toList();
    if (!found.isEmpty()) {
      throw new RestoreException(
          config.dataDirectory() + " is not empty: it has " + String.join(", ", found));
    }
  }

  /** Whether a restore was killed here: what there is belongs to no cluster. */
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
    Files.createDirectories(config.dataDirectory());
    Files.write(config.restoringFile(), new byte[0]);
    FileTrees.syncDirectory(config.dataDirectory());
    Files.createDirectories(store);
    copy.into(store);
    FileTrees.delete(DataLayout.purgedFile(store));
    Map<String, TakenOver> logs =
        RestoredStore.begin(store, config.tuning().store(), until, NodeIdentity.bytes(logIdentity));
    TakenOver taken = logs.get(LogNames.DEFAULT);
    List<NewEvent> revoked = new ArrayList<>();
    revocations.read(
        taken.position(),
        event -> {
          if (!event.getSource().equals(OwnSource.ERASURES.source())) {
            revoked.add(repeated(event));
          }
        });
    ErasureReplay replay;
    long head;
    try (StoreCore core = StoreCore.open(store, config.tuning().store())) {
      note(core, logs, revoked);
      replay = replayErasures(core, logs, revocations);
      head = core.reader().head();
      beginRaftLog(core);
    }
    FileTrees.sync(config.storeDirectory());
    FileTrees.syncDirectory(config.dataDirectory());
    new NodeIdentity(
            config.nodeId(), clusterId, Stage.VOTER, List.of(config.nodeId()), Optional.empty())
        .store(config.identityFile());
    FileTrees.delete(config.restoringFile());
    return new Result(
        clusterId,
        logIdentity,
        logs,
        restored(taken).appendIdsAfter(),
        head,
        revoked.size(),
        config.memberIds(),
        replay.erased(),
        replay.dropped(),
        replay.toRepeat());
  }

  private ErasureReplay replayErasures(
      StoreCore core, Map<String, TakenOver> logs, LaterRecords records) throws IOException {
    for (String name : spared) {
      if (LogNames.isDefault(name) || !logs.containsKey(name)) {
        throw new RestoreException(
            "it has no log named " + name + " to spare; an earlier backup may");
      }
    }
    ErasureReplay replay = new ErasureReplay(core);
    RestoredGroups.cutBack(core, Maps.transformValues(logs, TakenOver::position), replay::apply);
    logs.forEach(
        (name, log) -> replay.replaceCutNotices(name, log.firstUnnoticed(), log.position()));
    records.read(
        logs.get(LogNames.DEFAULT).position(),
        record -> replay.repeat(repeated(record), spared::contains));
    replay.finish();
    RestoredGroups.forgetDropped(core, replay::apply);
    // Also without those: the backup's node may not have purged its files yet.
    if (core.reader().version(OwnSource.ERASURES.source()) > 0) {
      try (Rewriting files = core.rewriting()) {
        files.everything();
        files.manifest();
      }
    }
    return replay;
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

  /** An event from beside the backups, as a restored log gets it. */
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

  private static Restored restored(TakenOver log) {
    return new Restored(
        NodeIdentity.uuid(log.logIdentity()),
        log.position(),
        Math.min(log.position(), log.idsForgottenUpTo()));
  }

  /** The new cluster's first entry, which notes the restore in each log. */
  private void note(StoreCore core, Map<String, TakenOver> logs, List<NewEvent> revocations) {
    Append.Builder append =
        Append.newBuilder()
            .addEvents(RestoreLog.event(restored(logs.get(LogNames.DEFAULT))))
            .addAllEvents(revocations);
    membership(RosterLog.read(core.reader()), append);
    Command.Builder command = Stamps.append(append, Instant.now());
    if (logs.size() > 1) {
      AppendBatch.Builder batch =
          command
              .setFormat(FormatLevel.LOGS.number())
              .getAppendBatchBuilder()
              .addAllLogs(logs.keySet());
      logs.values().stream()
          .skip(1)
          .forEach(log -> batch.addAppendsBuilder().addEvents(RestoreLog.event(restored(log))));
    }
    for (Outcome outcome : core.apply(TERM, 0, command.build().toByteString()).outcomes()) {
      if (!(outcome instanceof Outcome.Appended)) {
        throw new IllegalStateException("the restore cannot be noted: " + outcome);
      }
    }
  }

  /** Where the log says who belongs to the cluster, it says so of the new one. */
  private void membership(Roster before, Append.Builder append) {
    if (before.getVersion() == 0) {
      return;
    }
    for (RosterEntry entry : before.getEntriesList()) {
      if (config.member(entry.getId()).isEmpty()
          && entry.getBelonging() != Belonging.BELONGING_REMOVED) {
        append.addEvents(
            RosterLog.event(entry.toBuilder().setBelonging(Belonging.BELONGING_REMOVED).build()));
      }
    }
    for (MemberConfig member : config.members()) {
      append.addEvents(RosterLog.event(Members.entry(member, Belonging.BELONGING_VOTER)));
    }
  }
}
