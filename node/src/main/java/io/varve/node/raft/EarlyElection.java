package io.varve.node.raft;

import io.varve.config.HostAndPort;
import io.varve.node.membership.LeaderPlacement;
import io.varve.node.membership.Members;
import io.varve.node.membership.PeerCalls;
import io.varve.node.scheduling.Time;
import io.varve.proto.peer.v1.LeaderLoss;
import io.varve.proto.peer.v1.ProbeResponse;
import io.varve.proto.v1.MemberRole;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.ratis.client.impl.ClientProtoUtils;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts an election before the election timeout if the leader's process has died, or if this node
 * starts as the only voter.
 *
 * <p>A follower that loses a connection connects to the leader's port. A refusal means that the
 * host is up and the process is gone; a paused or partitioned leader does not refuse. Once a
 * majority has seen the refusal, {@link LeaderPlacement#candidate} chooses the one among them that
 * stands. Otherwise the usual timeout applies.
 */
public final class EarlyElection implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(EarlyElection.class);

  /** A process that ends may close its connections a moment before its port. */
  private static final List<Integer> PAUSES_MILLIS = List.of(0, 20, 60, 200);

  private static final int CONNECT_MILLIS = 200;
  private static final long POLL_MILLIS = 10;
  private static final Duration PROBE_DEADLINE = Duration.ofSeconds(1);
  private static final long NONE = -1;

  private final RaftServer.Division division;
  private final Members members;
  private final PeerCalls peers;
  private final Predicate<Set<String>> isMajority;
  private final BooleanSupplier slow;
  private final Semaphore connectionsEnded;
  private final Thread thread;

  /** The term whose leader refuses connections. */
  private volatile long refusedTerm = NONE;

  private volatile Duration roundTrip = PROBE_DEADLINE;

  /** Fixed for one election, so that all voters compare the same values. */
  private volatile Duration roundTripAtRefusal = PROBE_DEADLINE;

  private volatile boolean closed;

  /**
   * Starts the monitoring thread.
   *
   * @param isMajority whether the given voters and this node form a majority
   * @param slow whether this node should leave elections to others
   * @param connectionsEnded released whenever a peer's connection to this node closes
   */
  EarlyElection(
      RaftServer.Division division,
      Members members,
      PeerCalls peers,
      Predicate<Set<String>> isMajority,
      BooleanSupplier slow,
      Semaphore connectionsEnded) {
    this.division = division;
    this.members = members;
    this.peers = peers;
    this.isMajority = isMajority;
    this.slow = slow;
    this.connectionsEnded = connectionsEnded;
    this.thread = new Thread(this::run, "varve-early-election-" + division.getId());
    thread.setDaemon(true);
    thread.start();
  }

  void setRoundTrip(Duration toMajority) {
    roundTrip = toMajority;
  }

  /** The report for peers while the leader refuses connections, else empty. Thread-safe. */
  Optional<LeaderLoss> loss() {
    if (!follows(refusedTerm)) {
      return Optional.empty();
    }
    return Optional.ofNullable(division.getRaftLog().getLastEntryTermIndex())
        .map(last ->
            LeaderLoss.newBuilder()
                .setLastTerm(last.getTerm())
                .setLastIndex(last.getIndex())
                .setSlow(slow.getAsBoolean() || hasBacklog())
                .setRoundTripMillis(roundTripAtRefusal.toMillis())
                .build());
  }

  /** A node that has just restarted has not yet measured how long its replay takes. */
  private boolean hasBacklog() {
    return division.getRaftLog().getLastCommittedIndex() - division.getInfo().getLastAppliedIndex()
        > LeaderPlacement.MAX_BACKLOG_ENTRIES;
  }

  private boolean follows(long term) {
    return !closed
        && division.getInfo().isAlive()
        && division.getInfo().isFollower()
        && division.getInfo().getCurrentTerm() == term;
  }

  private boolean isOnlyVoter() {
    return division.getRaftConf().getAllPeers().stream()
        .map(RaftPeer::getId)
        .collect(Collectors.toSet())
        .equals(Set.of(division.getId()));
  }

  private void run() {
    try {
      if (isOnlyVoter()) {
        RatisInternals.startElection(division);
      }
    } catch (RuntimeException e) {
      LOG.debug("no early election; the timeout applies", e);
    }
    try {
      while (!closed) {
        connectionsEnded.acquire();
        connectionsEnded.drainPermits();
        try {
          look();
        } catch (IOException | RuntimeException e) {
          LOG.debug("no early election; the timeout applies", e);
        } finally {
          refusedTerm = NONE;
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void look() throws IOException, InterruptedException {
    long term = division.getInfo().getCurrentTerm();
    RaftPeerId leader = division.getInfo().getLeaderId();
    if (leader == null || !refuses(leader.toString(), term)) {
      return;
    }
    roundTripAtRefusal = roundTrip;
    refusedTerm = term;
    long end =
        Time.SYSTEM.nanoTime() + division.properties().minRpcTimeout().toLong(TimeUnit.NANOSECONDS);
    while (follows(term) && Time.SYSTEM.nanoTime() - end < 0) {
      if (isToStand(term)) {
        LOG.info("the leader {} refuses connections; standing for election at once", leader);
        stand(leader);
        return;
      }
      Thread.sleep(POLL_MILLIS);
    }
  }

  private boolean refuses(String leader, long term) throws IOException, InterruptedException {
    for (int pause : PAUSES_MILLIS) {
      Thread.sleep(pause);
      if (!follows(term)) {
        return false;
      }
      // Ratis's configuration keeps a member's original address, which may be stale.
      HostAndPort address = HostAndPort.parse(members.member(leader).orElseThrow().peerAddress());
      try (Socket socket = new Socket()) {
        socket.connect(new InetSocketAddress(address.host(), address.port()), CONNECT_MILLIS);
      } catch (ConnectException refused) {
        return true;
      }
    }
    return false;
  }

  private boolean isToStand(long term) {
    List<ProbeResponse> agreeing =
        peers.probe(PROBE_DEADLINE).values().stream()
            .filter(peer -> peer.hasLeaderLoss() && peer.getTerm() == term)
            .filter(peer -> peer.getRole() == MemberRole.MEMBER_ROLE_FOLLOWER)
            .toList();
    Optional<ProbeResponse> own =
        loss()
            .map(loss ->
                ProbeResponse.newBuilder()
                    .setNodeId(division.getId().toString())
                    .setLeaderLoss(loss)
                    .build());
    return own.isPresent()
        && isMajority.test(
            agreeing.stream().map(ProbeResponse::getNodeId).collect(Collectors.toSet()))
        && LeaderPlacement.candidate(Stream.concat(own.stream(), agreeing.stream()).toList())
            .equals(own.get().getNodeId());
  }

  /** Simulates a leadership transfer, so that peers vote despite a recent heartbeat. */
  private void stand(RaftPeerId leader) throws IOException {
    TermIndex last = division.getRaftLog().getLastEntryTermIndex();
    RaftGroupMemberId from = RaftGroupMemberId.valueOf(leader, division.getMemberId().getGroupId());
    var _ =
        division
            .getRaftServer()
            .startLeaderElection(
                StartLeaderElectionRequestProto.newBuilder()
                    .setServerRequest(
                        ClientProtoUtils.toRaftRpcRequestProtoBuilder(from, division.getId()))
                    .setLeaderLastEntry(last.toProto())
                    .build());
  }

  @Override
  public void close() {
    closed = true;
    // Not interrupted: Ratis may be writing on this thread.
    connectionsEnded.release();
  }
}
