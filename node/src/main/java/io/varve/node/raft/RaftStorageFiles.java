package io.varve.node.raft;

import io.varve.node.config.MemberConfig;
import io.varve.statemachine.snapshot.FileTrees;
import io.varve.statemachine.snapshot.SnapshotDirectory;
import java.io.IOException;
import java.io.Reader;
import java.io.UncheckedIOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.UUID;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageImpl;
import org.apache.ratis.util.SizeInBytes;

/**
 * Checks and formats Ratis's storage directory before Ratis opens it. Ratis would format any empty
 * directory and then vote.
 */
public final class RaftStorageFiles {

  private final Path raftDirectory;
  private final Path group;

  public RaftStorageFiles(Path raftDirectory, UUID clusterId) {
    this.raftDirectory = raftDirectory;
    this.group = raftDirectory.resolve(clusterId.toString());
  }

  /** Ratis's directory of the log, the term and the vote. */
  public Path current() {
    return group.resolve("current");
  }

  /**
   * Recovers the Raft log, and checks it against the vote, the snapshots and the store.
   *
   * @param storeIndex the store's applied index, −1 = none
   * @param synced the highest index known to have been synced, −1 = unknown
   * @return which acknowledged state is lost; empty if no loss was found
   * @throws IOException if the files cannot be read or written; this does not prove a loss
   */
  public Optional<String> settle(long storeIndex, long synced) throws IOException {
    if (Files.exists(lost())) {
      return Optional.of(Files.readString(lost()));
    }
    Optional<String> vote = damagedVote(current().resolve("raft-meta"));
    if (vote.isPresent()) {
      return vote;
    }
    long snapshot = newestSnapshot();
    RaftLogFiles.Range log;
    try {
      log = new RaftLogFiles(current()).settle(synced, snapshot);
    } catch (RaftLogFiles.LostEntriesException e) {
      return Optional.of(e.getMessage());
    }
    if (log.first() > snapshot + 1) {
      return Optional.of(
          "the Raft log starts at index "
              + log.first()
              + " but the newest snapshot is at "
              + snapshot);
    }
    if (Math.max(log.last(), snapshot) < storeIndex) {
      return Optional.of(
          "the store is at index "
              + storeIndex
              + " but the Raft log and its snapshots end at "
              + Math.max(log.last(), snapshot));
    }
    return Optional.empty();
  }

  private Path lost() {
    return group.resolve("lost");
  }

  /** Scans the closed segments, and describes the first corrupt one. */
  public Optional<String> damagedFile() {
    return new RaftLogFiles(current()).damagedFile();
  }

  /**
   * Deletes the first corrupt closed segment and all before it, if a snapshot covers them.
   *
   * @return whether any were deleted
   */
  public boolean dropDamagedFile() {
    try {
      return new RaftLogFiles(current()).dropDamaged(newestSnapshot());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Durably marks this storage as lost until it is formatted. */
  public void declareLost(String why) {
    try {
      Files.createDirectories(group);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    FileTrees.write(lost(), why);
  }

  /** Undoes {@link #declareLost}: the disk is intact, or the cluster cannot spare this node. */
  public void withdrawLost() {
    if (isDeclaredLost()) {
      FileTrees.delete(lost());
      FileTrees.syncDirectory(group);
    }
  }

  public boolean isDeclaredLost() {
    return Files.exists(lost());
  }

  /** Without its term and vote, a node could vote twice in one term. */
  private static Optional<String> damagedVote(Path file) throws IOException {
    Properties meta = new Properties();
    try (Reader reader = Files.newBufferedReader(file)) {
      meta.load(reader);
    } catch (NoSuchFileException e) {
      return Optional.of("there is no " + file);
    } catch (CharacterCodingException | IllegalArgumentException e) {
      return Optional.of(file + " is damaged: " + e);
    }
    String term = meta.getProperty("term", "");
    return term.matches("\\d{1,18}") && meta.containsKey("votedFor")
        ? Optional.empty()
        : Optional.of(file + " has no valid term and vote");
  }

  /** The index of the newest snapshot; −1 = none. */
  long newestSnapshot() {
    return directories().stream().mapToLong(SnapshotDirectory::newestIndex).max().orElse(-1);
  }

  /** The snapshot directory or, during an installation, its renamed predecessor. */
  private List<Path> directories() {
    if (Files.exists(group.resolve("sm"))) {
      return List.of(group.resolve("sm"));
    }
    return FileTrees.children(group).stream()
        .filter(path -> path.getFileName().toString().startsWith("sm.tmp"))
        .toList();
  }

  /** Opens the snapshots. No Raft server may be running. */
  public SnapshotDirectory snapshots() {
    return SnapshotDirectory.open(group.resolve("sm"), group.resolve("tmp"));
  }

  /** Deletes and formats the storage. Durable on return. */
  public void format() {
    format(storage -> {});
  }

  /**
   * Formats the storage for a single-member group.
   *
   * @param term the term of the configuration entry
   * @param index the index of that entry
   */
  public void formatFor(MemberConfig only, long term, long index) {
    LogEntryProto configuration =
        LogEntryProto.newBuilder()
            .setTerm(term)
            .setIndex(index)
            .setConfigurationEntry(
                RaftConfigurationProto.newBuilder()
                    .addPeers(RaftMember.peer(only, RaftPeerRole.FOLLOWER).getRaftPeerProto()))
            .build();
    format(storage -> {
      storage.writeRaftConfiguration(configuration);
      if (storage.readRaftConfiguration() == null) {
        throw new IOException("cannot write the Raft configuration to " + group);
      }
    });
  }

  /** Writes the initial contents of newly formatted storage. */
  private interface Contents {
    void write(RaftStorageImpl storage) throws IOException;
  }

  private void format(Contents contents) {
    try {
      FileTrees.delete(group);
      Files.createDirectories(group);
      try (RaftStorage storage =
          RaftStorage.newBuilder()
              .setDirectory(group.toFile())
              .setOption(RaftStorage.StartupOption.RECOVER)
              .setStorageFreeSpaceMin(SizeInBytes.valueOf(0))
              .build()) {
        storage.initialize();
        contents.write((RaftStorageImpl) storage);
      }
      FileTrees.sync(group);
      FileTrees.syncDirectory(raftDirectory);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
