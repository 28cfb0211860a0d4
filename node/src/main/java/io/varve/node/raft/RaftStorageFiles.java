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
 * Looks at Ratis's storage directory before Ratis does, and formats it when that is right: Ratis
 * itself would format whatever is empty, and vote.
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
   * Makes the files of the Raft log durable and whole.
   *
   * @param storeIndex the newest Raft index in the store, −1 = none
   * @param synced up to which index the log was once synced, −1 = not known
   * @return why what lies there cannot be what this node once acknowledged; empty when it may be
   * @throws IOException if it cannot be read or written: then nothing is known yet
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

  /** Names a closed file of the log that is not as it was written. Reads them all. */
  public Optional<String> damagedFile() {
    return new RaftLogFiles(current()).damagedFile();
  }

  /**
   * Deletes a damaged closed file of the log, and those before it, if a snapshot has all that they
   * hold.
   *
   * @return whether there was one
   */
  public boolean dropDamagedFile() {
    try {
      return new RaftLogFiles(current()).dropDamaged(newestSnapshot());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** From now on, until it is formatted, this counts as a lost disk. Durable when it returns. */
  public void declareLost(String why) {
    try {
      Files.createDirectories(group);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    FileTrees.write(lost(), why);
  }

  /** This was no lost disk after all, or the others cannot do without it. */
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
        : Optional.of(file + " does not say in which term this node voted for whom");
  }

  /** The index of the newest snapshot; −1 = none. */
  long newestSnapshot() {
    return directories().stream().mapToLong(SnapshotDirectory::newestIndex).max().orElse(-1);
  }

  /** The directory of snapshots; while an installation is half done, also the one renamed away. */
  private List<Path> directories() {
    if (Files.exists(group.resolve("sm"))) {
      return List.of(group.resolve("sm"));
    }
    return FileTrees.children(group).stream()
        .filter(path -> path.getFileName().toString().startsWith("sm.tmp"))
        .toList();
  }

  /** The snapshots, when no Raft server runs. */
  public SnapshotDirectory snapshots() {
    return SnapshotDirectory.open(group.resolve("sm"), group.resolve("tmp"));
  }

  /** Makes an empty, formatted storage, deleting what was there. Durable when it returns. */
  public void format() {
    format(storage -> {});
  }

  /**
   * The same, for a group in which one node takes part.
   *
   * @param term the term of the entry that says so
   * @param index its index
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
    format(
        storage -> {
          storage.writeRaftConfiguration(configuration);
          if (storage.readRaftConfiguration() == null) {
            throw new IOException("cannot write who takes part in the group to " + group);
          }
        });
  }

  /** What else is written into a formatted storage. */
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
