package io.varve.node.cluster;

import io.varve.node.config.ClusterConfig;
import io.varve.node.disk.DiskRoom;
import io.varve.node.membership.Members;
import io.varve.node.membership.PeerCalls;
import io.varve.node.raft.RaftMember;
import io.varve.node.scheduling.Job;
import io.varve.node.scheduling.Scheduler;
import io.varve.proto.peer.v1.ProbeResponse;
import io.varve.statemachine.LogClosedException;
import io.varve.statemachine.StoreException;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks twice a second at how the other members are and at this node's disk, and draws the
 * conclusions: a leader without room hands over to a member that has it, appends are refused while
 * no majority has room, and a follower that is about to run out stands aside while the others go
 * on. A leader whose disk hangs hands over, too. Thread-safe.
 */
final class ClusterWatch implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(ClusterWatch.class);
  private static final Duration PROBE_DEADLINE = Duration.ofSeconds(1);
  private static final Duration INTERVAL = Duration.ofMillis(500);

  /** Appends wait while leadership is handed over: not to be tried all the time. */
  private static final long OFFER_NANOS = TimeUnit.SECONDS.toNanos(10);

  /**
   * After so many looks at a disk that takes no sync it hangs: 5 s, far more than a slow one takes.
   * Looks, not time: this process may have stood still.
   */
  private static final int HANGING_LOOKS = 10;

  private final ClusterConfig config;
  private final Members members;
  private final PeerCalls peers;
  private final DiskRoom room;
  private final Supplier<Optional<RaftMember>> raft;
  private final Consumer<Map<String, ProbeResponse>> listener;
  private final Consumer<Boolean> pauseCompactions;
  private final Job job = Scheduler.SYSTEM.job("cluster-watch");
  private volatile Map<String, ProbeResponse> answers = Map.of();
  private volatile Optional<String> full = Optional.empty();

  /** When leadership was last offered to another, on the nanoTime scale. */
  private long offeredNanos = System.nanoTime() - OFFER_NANOS;

  /** Up to where this leader's log was synced at the last look, and how many found it there. */
  private long syncedIndex;

  private int hangingLooks;

  private DiskRoom.Level told = DiskRoom.Level.ROOM;

  /**
   * @param raft the running Raft server, if there is one
   * @param listener is given the answers of each round
   */
  ClusterWatch(
      ClusterConfig config,
      Members members,
      PeerCalls peers,
      DiskRoom room,
      Supplier<Optional<RaftMember>> raft,
      Consumer<Map<String, ProbeResponse>> listener,
      Consumer<Boolean> pauseCompactions) {
    this.pauseCompactions = pauseCompactions;
    this.config = config;
    this.members = members;
    this.peers = peers;
    this.room = room;
    this.raft = raft;
    this.listener = listener;
  }

  void start() {
    job.every(INTERVAL, this::look);
  }

  /** Why appends must be refused: no majority has room for them. Empty = one has. Never blocks. */
  Optional<String> full() {
    return full;
  }

  Map<String, ProbeResponse> answers() {
    return answers;
  }

  private void look() {
    try {
      answers = peers.probe(PROBE_DEADLINE);
      members.refresh().learn(answers.values());
      listener.accept(answers);
      DiskRoom.State own = room.look();
      tell(own);
      full = judge(own);
      if (own.level() != DiskRoom.Level.ROOM && full.isEmpty()) {
        raft.get().ifPresent(member -> makeWay(member, own));
      }
      raft.get().ifPresent(this::leaveToOthersWhileDiskHangs);
      pauseCompactions.accept(own.level() != DiskRoom.Level.ROOM);
    } catch (IOException e) {
      LOG.warn("cannot see how much room {} has", config.dataDirectory(), e);
    } catch (LogClosedException | StoreException e) {
      LOG.debug("the store is not there to be asked", e);
    }
  }

  private void tell(DiskRoom.State own) {
    if (own.level() == told) {
      return;
    }
    told = own.level();
    switch (told) {
      case ROOM -> LOG.info("the disk has room again: {}", own.text());
      case LOW -> LOG.warn("the disk has no room for more appends: {}", own.text());
      case OUT -> LOG.error("the disk is about to run out: {}", own.text());
    }
  }

  private Optional<String> judge(DiskRoom.State own) {
    int withRoom = own.level() == DiskRoom.Level.ROOM ? 1 : 0;
    int without = 1 - withRoom;
    for (ProbeResponse answer : answers.values()) {
      if (answer.getDiskFull()) {
        without++;
      } else if (Members.votes(answer)) {
        withRoom++;
      }
    }
    int majority = members.voters() / 2 + 1;
    // Members that do not answer are another trouble, unless a full one would have to stand in.
    return without > 0 && withRoom < majority
        ? Optional.of(
            "no majority of the nodes has room on its disks: %d of %d have; here, %s"
                .formatted(withRoom, members.voters(), own.text()))
        : Optional.empty();
  }

  /** A majority goes on without this node's disk. */
  private void makeWay(RaftMember member, DiskRoom.State own) {
    if (member.leads()) {
      handOver(member, "the disk has no room for more appends");
    } else if (own.level() == DiskRoom.Level.OUT) {
      member.disk().onDiskFailure("the disk is full", new IOException(own.text()));
    }
  }

  /** No append succeeds on a leader whose disk takes no sync; the others' disks may be well. */
  private void leaveToOthersWhileDiskHangs(RaftMember member) {
    long synced = member.syncedIndex();
    boolean hangs = member.leads() && synced == syncedIndex && synced < member.lastIndex();
    hangingLooks = hangs ? hangingLooks + 1 : 0;
    syncedIndex = synced;
    if (hangingLooks >= HANGING_LOOKS) {
      handOver(member, "the disk has taken no sync for some seconds");
    }
  }

  private void handOver(RaftMember leader, String why) {
    if (System.nanoTime() - offeredNanos < OFFER_NANOS) {
      return;
    }
    offeredNanos = System.nanoTime();
    answers.values().stream()
        .filter(answer -> Members.votes(answer) && !answer.getDiskFull())
        .max((a, b) -> Long.compare(a.getAppliedIndex(), b.getAppliedIndex()))
        .map(ProbeResponse::getNodeId)
        .ifPresent(
            id -> {
              LOG.warn("{}: handing leadership over to {}", why, id);
              leader.handOver(id);
            });
  }

  @Override
  public void close() {
    job.close();
  }
}
