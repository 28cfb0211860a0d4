package io.varve.node.formation;

import io.varve.node.config.MemberConfig;
import io.varve.node.disk.DiskDamage;
import io.varve.node.disk.NodeIdentity;
import io.varve.node.disk.NodeIdentity.Stage;
import io.varve.node.formation.ModelDisk.Configuration;
import io.varve.node.formation.ModelDisk.RaftLog;
import io.varve.node.membership.LocalRaftServer;
import io.varve.node.membership.Members;
import io.varve.proto.features.Capability;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Models a node's disk and Raft server. The process may crash at any durable step. */
final class SimulatedLocalNodeState implements LocalNodeState {

  private final SimulatedProcess process;
  private final ModelDisk disk;
  private final Members members;
  private final DiskDamage damage;

  SimulatedLocalNodeState(SimulatedProcess process, Members members, DiskDamage damage) {
    this.process = process;
    this.disk = process.disk();
    this.members = members;
    this.damage = damage;
  }

  /** A write that is durable when it returns, unless the process dies before or after it. */
  private void write(Runnable change) {
    process.mayDie();
    if (disk.fails) {
      throw new UncheckedIOException(new IOException("no sectors"));
    }
    change.run();
    process.mayDie();
  }

  @Override
  public void keep(NodeIdentity identity) {
    write(() -> {
      process.judge().belongs(process.id(), identity);
      if (process.has(FormationBug.THE_IDENTITY_IS_KEPT_LATE)) {
        process.later(() -> disk.identity = identity);
      } else {
        disk.identity = identity;
      }
    });
  }

  @Override
  public Optional<String> lostDisk(NodeIdentity now) throws IOException {
    if (disk.fails) {
      throw new IOException("no sectors");
    }
    RaftLog log = disk.log(now);
    if (log.lost == null && Math.max(log.last(), log.snapshotIndex()) < disk.syncedMark) {
      return Optional.of("the Raft log was once synced up to index " + disk.syncedMark);
    }
    if (log.lost == null && now.stage() == Stage.VOTER && log.last() < disk.store.index()) {
      return Optional.of("the store is at index " + disk.store.index());
    }
    if (log.lost != null && process.has(FormationBug.AN_EMPTY_DISK_VOTES)) {
      disk.raft = new RaftLog(now.clusterId());
      return Optional.empty();
    }
    return Optional.ofNullable(log.lost);
  }

  /** Model disks never roll back. */
  @Override
  public Optional<String> diverged() {
    return Optional.empty();
  }

  @Override
  public void format(NodeIdentity now) {
    write(() -> {
      if (disk.raft != null && disk.raft.last() >= 0) {
        process.judge().losesDisk(process.id());
      }
      disk.syncedMark = -1;
      disk.logIsDamaged = false;
      disk.raft = new RaftLog(now.clusterId());
    });
  }

  @Override
  public void startOver(NodeIdentity now) {
    if (disk.log(now).lost != null) {
      write(() -> disk.store = ModelState.EMPTY);
    }
    format(now);
    damage.forget();
  }

  @Override
  public void declareLost(NodeIdentity now, String why) {
    write(() -> disk.log(now).lost = why);
  }

  @Override
  public void withdrawLost(NodeIdentity now) {
    if (disk.log(now).lost != null) {
      write(() -> disk.log(now).lost = null);
    }
  }

  @Override
  public boolean repairLog(NodeIdentity now) {
    if (disk.logIsDamaged) {
      declareLost(now, "a file of the Raft log is damaged");
    }
    return disk.logIsDamaged;
  }

  @Override
  public LocalRaftServer start(NodeIdentity now, Runnable onDiskFailure) {
    if (disk.logIsDamaged) {
      throw new IllegalStateException("cannot start the Raft server: the log is damaged");
    }
    List<String> voters = new ArrayList<>(members.all().stream().map(MemberConfig::id).toList());
    List<String> listeners = new ArrayList<>();
    if (now.stage() != Stage.VOTER) {
      voters.remove(process.id());
      listeners.add(process.id());
    }
    return process.startServer(new Configuration(voters, listeners, List.of()), onDiskFailure);
  }

  @Override
  public void entriesLost(String why) {
    // The Raft server fails its pending requests when it stops.
  }

  @Override
  public boolean founded() {
    return !disk.store.logIdentity().isEmpty();
  }

  @Override
  public int formatLevel() {
    return Capability.NEWEST_LEVEL;
  }

  @Override
  public long head() {
    return disk.store.head();
  }

  @Override
  public long appliedIndex() {
    return Math.max(0, disk.store.index());
  }

  @Override
  public void reopenStore() {
    write(() -> {});
  }

  @Override
  public void deleteDamagedStore() {}
}
