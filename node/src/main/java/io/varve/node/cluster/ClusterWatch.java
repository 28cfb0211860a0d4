package io.varve.node.cluster;

import io.varve.node.config.ClusterConfig;
import io.varve.node.disk.DiskSpaceMonitor;
import io.varve.node.membership.LeaderPlacement;
import io.varve.node.membership.Members;
import io.varve.node.membership.PeerCalls;
import io.varve.node.raft.RaftMember;
import io.varve.node.scheduling.Job;
import io.varve.node.scheduling.Time;
import io.varve.proto.peer.v1.ProbeResponse;
import io.varve.statemachine.LogClosedException;
import io.varve.statemachine.StoreException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Probes the peers and checks the local disk twice a second, on separate threads because the disk
 * may hang. A leader whose disk is full transfers leadership to a member with free space. Appends
 * are rejected while no majority has space. A follower about to run out of space stops
 * participating if the others can continue. Thread-safe.
 */
final class ClusterWatch implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(ClusterWatch.class);
  static final Duration PROBE_DEADLINE = Duration.ofSeconds(1);
  private static final Duration INTERVAL = Duration.ofMillis(500);

  /** Minimum interval between leadership transfers, which pause appends. */
  private static final long OFFER_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final ClusterConfig config;
  private final Members members;
  private final PeerCalls peers;
  private final DiskSpaceMonitor diskSpace;
  private final Supplier<Optional<RaftMember>> raft;
  private final Consumer<Map<String, ProbeResponse>> listener;
  private final Runnable storeCheck;
  private final Consumer<Boolean> pauseCompactions;
  private final Job peerJob = new Job("cluster-watch", Time.SYSTEM);
  private final Job diskJob = new Job("disk-watch", Time.SYSTEM);
  private final Semaphore probed = new Semaphore(0);
  private volatile Map<String, ProbeResponse> answers = Map.of();
  private volatile Optional<String> full = Optional.empty();
  private volatile long snapshotSpaceBytes;

  /** The nanoTime of the last attempt to transfer leadership. */
  private long offeredNanos = Time.SYSTEM.nanoTime() - OFFER_NANOS;

  private DiskSpaceMonitor.Level loggedLevel = DiskSpaceMonitor.Level.AMPLE;

  /**
   * @param raft the running Raft server, if there is one
   * @param listener receives each round's probe responses; must not use the disk
   * @param storeCheck runs with each check of the disk
   */
  ClusterWatch(
      ClusterConfig config,
      Members members,
      PeerCalls peers,
      DiskSpaceMonitor diskSpace,
      Supplier<Optional<RaftMember>> raft,
      Consumer<Map<String, ProbeResponse>> listener,
      Runnable storeCheck,
      Consumer<Boolean> pauseCompactions) {
    this.storeCheck = storeCheck;
    this.pauseCompactions = pauseCompactions;
    this.config = config;
    this.members = members;
    this.peers = peers;
    this.diskSpace = diskSpace;
    this.raft = raft;
    this.listener = listener;
    this.snapshotSpaceBytes = Math.max(0, diskSpace.snapshotBytes());
  }

  void start() {
    peerJob.repeat(INTERVAL, this::probe);
    diskJob.every(Duration.ZERO, this::checkDiskAfterProbe);
  }

  /** The reason to reject appends, present while no majority has disk space. Never blocks. */
  Optional<String> full() {
    return full;
  }

  Map<String, ProbeResponse> answers() {
    return answers;
  }

  /** The size of the largest snapshot that this node can receive. Never blocks. */
  long snapshotSpaceBytes() {
    return snapshotSpaceBytes;
  }

  /**
   * Returns the pause before the next round, so that a slow network does not delay the listener.
   */
  private Duration probe() {
    long began = peerJob.nanoTime();
    answers = peers.probe(PROBE_DEADLINE);
    members.learn(answers.values());
    probed.release();
    listener.accept(answers);
    return INTERVAL.minusNanos(peerJob.nanoTime() - began);
  }

  /** Whether a majority has disk space depends on the peers' latest responses. */
  private void checkDiskAfterProbe() {
    try {
      probed.acquire();
    } catch (InterruptedException closed) {
      return;
    }
    probed.drainPermits();
    checkDisk();
  }

  private void checkDisk() {
    try {
      members.refresh();
      storeCheck.run();
      DiskSpaceMonitor.State own = diskSpace.look();
      logDiskLevel(own);
      full = judge(own);
      if (own.level() != DiskSpaceMonitor.Level.AMPLE && full.isEmpty()) {
        raft.get().ifPresent(member -> makeWay(member, own));
      }
      pauseCompactions.accept(own.level() != DiskSpaceMonitor.Level.AMPLE);
      long partial = raft.get().map(member -> member.snapshots().partialBytes()).orElse(0L);
      snapshotSpaceBytes = Math.max(0, diskSpace.snapshotBytes() + partial);

    } catch (IOException | UncheckedIOException e) {
      LOG.warn("cannot determine the free disk space of {}", config.dataDirectory(), e);
    } catch (LogClosedException | StoreException e) {
      LOG.debug("skipped a disk check: the store is unavailable", e);
    }
  }

  private void logDiskLevel(DiskSpaceMonitor.State own) {
    if (own.level() == loggedLevel) {
      return;
    }
    loggedLevel = own.level();
    switch (loggedLevel) {
      case AMPLE -> LOG.info("enough disk space is free again: {}", own.text());
      case LOW -> LOG.warn("not enough disk space for more appends: {}", own.text());
      case OUT -> LOG.error("the disk is almost full: {}", own.text());
    }
  }

  private Optional<String> judge(DiskSpaceMonitor.State own) {
    int withSpace = own.level() == DiskSpaceMonitor.Level.AMPLE ? 1 : 0;
    int without = 1 - withSpace;
    for (ProbeResponse answer : answers.values()) {
      if (answer.getDiskFull()) {
        without++;
      } else if (Members.votes(answer)) {
        withSpace++;
      }
    }
    int majority = members.voters() / 2 + 1;
    // Unreachable members alone do not count as full: at least one disk must be.
    return without > 0 && withSpace < majority
        ? Optional.of(
            "no majority of the nodes has enough disk space: %d of %d have; on this node, %s"
                .formatted(withSpace, members.voters(), own.text()))
        : Optional.empty();
  }

  /** Handles low local disk space while a majority can continue without this node. */
  private void makeWay(RaftMember member, DiskSpaceMonitor.State own) {
    if (member.leads()) {
      leaveToMemberWithSpace(member);
    } else if (own.level() == DiskSpaceMonitor.Level.OUT) {
      member.disk().onDiskFailure("the disk is full", new IOException(own.text()));
    }
  }

  private void leaveToMemberWithSpace(RaftMember leader) {
    if (Time.SYSTEM.nanoTime() - offeredNanos < OFFER_NANOS) {
      return;
    }
    offeredNanos = Time.SYSTEM.nanoTime();
    LeaderPlacement.successor(answers.values().stream())
        .ifPresent(id -> {
          LOG.warn("not enough disk space for more appends: handing leadership over to {}", id);
          leader.handOver(id);
        });
  }

  @Override
  public void close() {
    peerJob.close();
    diskJob.close();
  }
}
