package io.varve.node.raft;

import com.google.common.util.concurrent.Futures;
import io.varve.node.scheduling.Job;
import io.varve.node.scheduling.Time;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.apache.ratis.client.impl.ClientProtoUtils;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.ReadIndexRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Pings each peer over both of Ratis's connections, and replaces them if one gets no reply.
 *
 * <p>Ratis's connections have no keepalive. If a host vanishes without closing them, TCP
 * retransmits for about fifteen minutes, even if the peer is back at another address. Reconnecting
 * also resolves the peer's name again.
 *
 * <p>The ping is a ReadIndex request, which a non-leader rejects at once, however busy its disk is.
 * The leader would have to serve it and sends heartbeats anyway, so it is not pinged.
 */
final class PeerKeepAlive implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(PeerKeepAlive.class);

  /** A busy host may need this long for its first reply on a connection. */
  private static final long MIN_TIMEOUT_MILLIS = 2_000;

  /**
   * How many checks a ping may stay unanswered. More than one, because replies may still be unread
   * at the first check after this process was paused.
   */
  private static final int CHECKS = 4;

  /**
   * The cap on that limit, which grows with the peer's latency: a ping queues behind other traffic,
   * such as a snapshot on a slow link.
   */
  private static final int MAX_CHECKS = 10;

  private final RaftServer server;
  private final RaftServer.Division division;
  private final ClientId clientId = ClientId.randomId();

  private final Job job = new Job("peer-keepalive", Time.SYSTEM);

  /** Confined to the keepalive thread. */
  private final Map<RaftPeerId, Peer> peers = new HashMap<>();

  private PeerKeepAlive(RaftServer server, RaftServer.Division division) {
    this.server = server;
    this.division = division;
  }

  /**
   * Starts pinging the other members of the division's group.
   *
   * @param server a running server
   * @param timeoutMillis the silence after which a connection is replaced; raised to 2 s if less
   */
  static PeerKeepAlive start(RaftServer server, RaftServer.Division division, long timeoutMillis) {
    PeerKeepAlive keepAlive = new PeerKeepAlive(server, division);
    long period = Math.max(timeoutMillis, MIN_TIMEOUT_MILLIS) / CHECKS;
    keepAlive.job.every(
        Duration.ZERO,
        () -> {
          // Sleeps first: at start-up the peers may not be listening yet.
          keepAlive.job.sleep(Duration.ofMillis(period));
          keepAlive.checkGuarded();
        });
    return keepAlive;
  }

  private void checkGuarded() {
    try {
      check();
    } catch (RuntimeException e) {
      // A closing server throws too.
      if (division.getInfo().isAlive()) {
        LOG.warn("peer keepalive check failed", e);
      }
    }
  }

  private void check() {
    RaftPeerId leader = division.getInfo().getLeaderId();
    RaftConfiguration members = division.getRaftConf();
    Stream.concat(
            members.getAllPeers().stream(), members.getAllPeers(RaftPeerRole.LISTENER).stream())
        .map(RaftPeer::getId)
        .filter(id -> !id.equals(division.getId()))
        .forEach(id -> check(peers.computeIfAbsent(id, Peer::new), id.equals(leader)));
  }

  private void check(Peer peer, boolean leads) {
    if (leads || peer.isAnswering()) {
      if (peer.silent) {
        LOG.debug("{} answers again", peer.id);
      }
      peer.silent = false;
      peer.maxMisses = Math.min(Math.max(CHECKS, 2 * peer.misses), MAX_CHECKS);
    } else if (++peer.misses < peer.maxMisses) {
      return;
    } else {
      if (!peer.silent) {
        LOG.debug("{} does not answer; reconnecting until it does", peer.id);
      }
      peer.silent = true;
      peer.maxMisses = Math.min(peer.maxMisses + 1, MAX_CHECKS);
      reconnect(peer.id);
    }
    peer.misses = 0;
    peer.answers.forEach(answer -> answer.cancel(true));
    peer.answers = leads ? List.of() : ask(peer.id);
  }

  private List<Future<?>> ask(RaftPeerId peer) {
    RaftGroupMemberId self = division.getMemberId();
    // Well formed, in case the peer has just become the leader.
    RaftClientRequest read =
        RaftClientRequest.newBuilder()
            .setClientId(clientId)
            .setServerId(peer)
            .setGroupId(self.getGroupId())
            .setType(RaftClientRequest.readRequestType())
            .build();
    ReadIndexRequestProto ping =
        ReadIndexRequestProto.newBuilder()
            .setServerRequest(ClientProtoUtils.toRaftRpcRequestProtoBuilder(self, peer))
            .setClientRequest(ClientProtoUtils.toRaftClientRequestProto(read))
            .build();
    try {
      return RatisInternals.channels(server, peer).stream()
          .<Future<?>>map(
              channel -> RaftServerProtocolServiceGrpc.newFutureStub(channel).readIndex(ping))
          .toList();
    } catch (IOException | RuntimeException e) {
      // The server is closing.
      return List.of(CompletableFuture.failedFuture(Status.UNAVAILABLE.withCause(e).asException()));
    }
  }

  private void reconnect(RaftPeerId peer) {
    // Ratis waits three seconds for the stuck calls to finish, unless the thread is interrupted.
    Thread.currentThread().interrupt();
    try {
      server.getServerRpc().handleException(peer, new IOException("no answer"), true);
    } finally {
      var _ = Thread.interrupted();
    }
  }

  @Override
  public void close() {
    job.stop();
  }

  private static final class Peer {
    private final RaftPeerId id;

    /** The replies to the latest pings. */
    private List<Future<?>> answers = List.of();

    /** How many checks have found no reply. */
    private int misses;

    /** The limit for {@link #misses}. */
    private int maxMisses = CHECKS;

    /** Whether the previous ping went unanswered. */
    private boolean silent;

    Peer(RaftPeerId id) {
      this.id = id;
    }

    /** Whether the peer replied on both connections, even with an error. */
    boolean isAnswering() {
      return answers.stream().allMatch(answer -> answer.isDone() && isReply(answer));
    }

    private static boolean isReply(Future<?> done) {
      Status status = Status.OK;
      try {
        Futures.getDone(done);
      } catch (ExecutionException e) {
        status = Status.fromThrowable(e);
      }
      return switch (status.getCode()) {
        case UNAVAILABLE, DEADLINE_EXCEEDED, CANCELLED -> false;
        default -> true;
      };
    }
  }
}
