package io.varve.node.formation;

import io.varve.node.config.ClusterConfig;
import io.varve.node.config.MemberConfig;
import io.varve.node.disk.DiskDamage;
import io.varve.node.disk.NodeIdentity;
import io.varve.node.disk.NodeIdentity.Stage;
import io.varve.node.disk.SyncedMark;
import io.varve.node.membership.LocalRaftServer;
import io.varve.node.membership.Members;
import io.varve.node.raft.MemberDisk;
import io.varve.node.raft.PendingEntries;
import io.varve.node.raft.RaftMember;
import io.varve.node.raft.RaftStorageFiles;
import io.varve.statemachine.ratis.Halt;
import io.varve.statemachine.snapshot.FileTrees;
import io.varve.statemachine.snapshot.LiveStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** This node's files, and the Raft server that runs on them. */
public final class DiskNodeState implements LocalNodeState {

  private static final Logger LOG = LoggerFactory.getLogger(DiskNodeState.class);

  private final ClusterConfig config;
  private final Members members;
  private final LiveStore store;
  private final PendingEntries pending;
  private final DiskDamage damage;
  private final Halt halt;
  private final RaftMember.Surroundings surroundings;
  private volatile boolean founded;

  public DiskNodeState(
      ClusterConfig config,
      Members members,
      LiveStore store,
      PendingEntries pending,
      DiskDamage damage,
      Halt halt,
      RaftMember.Surroundings surroundings) {
    this.surroundings = surroundings;
    this.config = config;
    this.members = members;
    this.store = store;
    this.pending = pending;
    this.damage = damage;
    this.halt = halt;
  }

  private RaftStorageFiles files(NodeIdentity now) {
    return new RaftStorageFiles(config.raftDirectory(), now.clusterId());
  }

  private static boolean votes(NodeIdentity now) {
    return now.stage() == Stage.VOTER;
  }

  @Override
  public void keep(NodeIdentity identity) {
    identity.store(config.identityFile());
  }

  @Override
  public Optional<String> lostDisk(NodeIdentity now) throws IOException {
    // A listener's log starts empty, so its store may be ahead of it.
    long storeIndex = votes(now) ? store.core().appliedIndex() : -1;
    try (SyncedMark mark = SyncedMark.open(config.layout().syncedMarkFile())) {
      return files(now).settle(storeIndex, mark.index());
    }
  }

  @Override
  public Optional<String> diverged() {
    Path file = config.layout().divergedFile();
    try {
      return Files.exists(file) ? Optional.of(Files.readString(file)) : Optional.empty();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void format(NodeIdentity now) {
    // The marks describe the old log.
    try (SyncedMark synced = SyncedMark.open(config.layout().syncedMarkFile());
        SyncedMark committed = SyncedMark.open(config.layout().committedMarkFile())) {
      synced.reset();
      committed.reset();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    files(now).format();
  }

  @Override
  public void startOver(NodeIdentity now) {
    if (files(now).isDeclaredLost()) {
      pending.restart();
      store.clear();
    }
    format(now);
    damage.forget();
  }

  @Override
  public void declareLost(NodeIdentity now, String why) {
    files(now).declareLost(why);
  }

  @Override
  public void withdrawLost(NodeIdentity now) {
    files(now).withdrawLost();
  }

  @Override
  public boolean repairLog(NodeIdentity now) {
    RaftStorageFiles files = files(now);
    if (files.dropDamagedFile()) {
      return true;
    }
    Optional<String> damaged = files.damagedFile();
    damaged.ifPresent(files::declareLost);
    return damaged.isPresent();
  }

  @Override
  public LocalRaftServer start(NodeIdentity now, Runnable onDiskFailure) {
    MemberDisk disk;
    try {
      disk = new MemberDisk(config.layout(), files(now).current(), damage, onDiskFailure);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    // Include this node even if it was removed: its vote may be needed to commit the removal.
    List<MemberConfig> group = new ArrayList<>(members.others());
    group.add(members.member(config.nodeId()).orElse(config.self()));
    return RaftMember.start(
        config, group, now.clusterId(), votes(now), store, pending, halt, disk, surroundings);
  }

  @Override
  public void entriesLost(String why) {
    pending.failAll(new IllegalStateException(why));
  }

  @Override
  public int formatLevel() {
    return store.reader().formatLevel();
  }

  @Override
  public boolean founded() {
    if (!founded) {
      founded = !store.reader().logIdentity().isEmpty();
    }
    return founded;
  }

  @Override
  public long head() {
    return store.reader().head();
  }

  @Override
  public long appliedIndex() {
    return Math.max(0, store.reader().appliedIndex());
  }

  @Override
  public void reopenStore() {
    store.reopen();
  }

  @Override
  public void deleteDamagedStore() {
    try {
      FileTrees.delete(config.damagedStoreDirectory());
    } catch (UncheckedIOException e) {
      LOG.warn("cannot delete the damaged store {}", config.damagedStoreDirectory(), e);
    }
  }
}
