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
import io.varve.node.removal.Repetition;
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
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.LongFunction;
import java.util.stream.Collectors;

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

  /**
   * What was restored.
   *
   * @param clusterId the new cluster's id
   * @param logIdentity the log's new identity
   * @param taken what was taken over
   * @param appendIdsAfter the append ids of events at or below this position are not known any more
   * @param head the newest position now: the restore itself stands in the log
   * @param revokedAgain how many revocations from after the restored state were repeated
   * @param members ids of the nodes that belong to the cluster
   * @param erasedAgain how many events were erased that the restored state had
   * @param droppedAgain the logs that were dropped that it had
   * @param lackingKeys sources of which a key's value of that time may have expired, behind their
   *     log's name and a blank
   */
  public record Result(
      UUID clusterId,
      UUID logIdentity,
      TakenOver taken,
      long appendIdsAfter,
      long head,
      int revokedAgain,
      List<String> members,
      long erasedAgain,
      List<String> droppedAgain,
      List<String> lackingKeys) {}

  /**
   * Restores into this node's empty data directory. After a refusal nothing of it stays. After a
   * kill, or a failure to read or write, what was copied stays for the next run.
   *
   * @param config the node's, which must not run
   * @param revocations given the newest position that is restored, the revocations, erasures and
   *     drops that the restored state lacks; they are repeated in it
   * @param spared the logs whose drops are not repeated
   * @throws RestoreException if the directory is not empty, or the copy does not have what is asked
   *     for
   */
  public static Result run(
      ClusterConfig config,
      Copy copy,
      RestorePoint until,
      LongFunction<List<RecordedEvent>> revocations,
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

  private Result run(Copy copy, RestorePoint until, LongFunction<List<RecordedEvent>> revocations)
      throws IOException {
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
    Map<Boolean, List<NewEvent>> later =
        revocations.apply(taken.position()).stream()
            .map(Restoration::repeated)
            .collect(
                Collectors.partitioningBy(
                    event -> event.getSource().equals(OwnSource.ERASURES.source())));
    Repetition repetition;
    long head;
    try (StoreCore core = StoreCore.open(store, config.tuning().store())) {
      note(core, logs, later.get(false));
      repetition = letGoAgain(core, logs, later.get(true));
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
        taken,
        restored(taken).appendIdsAfter(),
        head,
        later.get(false).size(),
        config.memberIds(),
        repetition.erased(),
        repetition.dropped(),
        logs.entrySet().stream()
            .flatMap(
                log ->
                    log.getValue().lackingKeys().stream()
                        .map(source -> log.getKey() + " " + source))
            .toList());
  }

  private Repetition letGoAgain(
      StoreCore core, Map<String, TakenOver> logs, List<NewEvent> records) {
    for (String name : spared) {
      if (LogNames.isDefault(name) || !logs.containsKey(name)) {
        throw new RestoreException(
            "it has no log named " + name + " to spare; an earlier backup may");
      }
    }
    Repetition repetition = new Repetition(core);
    RestoredGroups.cutBack(
        core, Maps.transformValues(logs, TakenOver::position), repetition::apply);
    logs.forEach((name, log) -> repetition.notice(name, log.unnoticed()));
    records.forEach(record -> repetition.repeat(record, spared::contains));
    RestoredGroups.forgetDropped(core, repetition::apply);
    // Also without those: the backup's node may not have purged its files yet.
    if (core.reader().version(OwnSource.ERASURES.source()) > 0) {
      try (Rewriting files = core.rewriting()) {
        files.everything();
        files.manifest();
      }
    }
    return repetition;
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
    Command.Builder command = RosterLog.command(append, Instant.now()).toBuilder();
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
