package io.varve.node.raft;

import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.ratis.client.impl.ClientProtoUtils;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.ReadIndexReplyProto;
import org.apache.ratis.proto.RaftProtos.ReadIndexRequestProto;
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
 * Asks the peers whether they are there, over the connections on which Ratis sends them entries and
 * asks them for votes, and has a connection replaced over which no answer comes.
 *
 * <p>Ratis's connections have no keepalive of their own. When a machine vanishes without closing
 * them, TCP goes on sending to where it was for some fifteen minutes, even if it has long been back
 * under another address. A new connection also looks the peer's name up again.
 *
 * <p>The question is for a read index: whoever does not lead refuses it at once, whatever its disk
 * is busy with. The leader, who would have work with it, is heard from anyway and not asked.
 */
final class PeerKeepAlive implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(PeerKeepAlive.class);

  /** A busy machine may take so long over its first answer on a connection. */
  private static final long MIN_PATIENCE_MILLIS = 2_000;

  /**
   * For how many looks a question may be open. More than one: at the first look after a pause of
   * this process, answers may lie there unread.
   */
  private static final int LOOKS = 4;

  /**
   * For how many at most. It grows with the time that a peer takes: a question waits behind what is
   * under way to it, such as a snapshot on a slow line.
   */
  private static final int MAX_LOOKS = 10;

  private final RaftServer server;
  private final RaftServer.Division division;
  private final ClientId clientId = ClientId.randomId();
  private final ScheduledExecutorService thread =
      Executors.newSingleThreadScheduledExecutor(
          task -> {
            Thread daemon = new Thread(task, "varve-peer-keepalive");
            daemon.setDaemon(true);
            return daemon;
          });

  /** The thread's own. */
  private final Map<RaftPeerId, Peer> peers = new HashMap<>();

  private PeerKeepAlive(RaftServer server, RaftServer.Division division) {
    this.server = server;
    this.division = division;
  }

  /**
   * Begins to ask.
   *
   * @param server a running server
   * @param division its part in the group whose members are asked
   * @param patienceMillis after how long without an answer a connection is replaced; at least 2 s
   */
  static PeerKeepAlive start(RaftServer server, RaftServer.Division division, long patienceMillis) {
    PeerKeepAlive keepAlive = new PeerKeepAlive(server, division);
    long period = Math.max(patienceMillis, MIN_PATIENCE_MILLIS) / LOOKS;
    var unused =
        keepAlive.thread.scheduleWithFixedDelay(
            keepAlive::lookGuarded, period, period, TimeUnit.MILLISECONDS);
    return keepAlive;
  }

  private void lookGuarded() {
    try {
      look();
    } catch (RuntimeException e) {
      // It would be the last look. A server that closes throws too.
      if (division.getInfo().isAlive()) {
        LOG.warn("cannot look after the connections to the peers", e);
      }
    }
  }

  private void look() {
    RaftPeerId leader = division.getInfo().getLeaderId();
    RaftConfiguration members = division.getRaftConf();
    Stream.concat(
            members.getAllPeers().stream(), members.getAllPeers(RaftPeerRole.LISTENER).stream())
        .map(RaftPeer::getId)
        .filter(id -> !id.equals(division.getId()))
        .forEach(id -> look(peers.computeIfAbsent(id, Peer::new), id.equals(leader)));
  }

  private void look(Peer peer, boolean leads) {
    if (leads || peer.isAnswering()) {
      if (peer.silent) {
        LOG.debug("{} answers again", peer.id);
      }
      peer.silent = false;
      peer.patience = Math.min(Math.max(LOOKS, 2 * peer.looks), MAX_LOOKS);
    } else if (++peer.looks < peer.patience) {
      return;
    } else {
      if (!peer.silent) {
        LOG.debug("{} does not answer; connecting to it anew until it does", peer.id);
      }
      peer.silent = true;
      peer.patience = Math.min(peer.patience + 1, MAX_LOOKS);
      reconnect(peer.id);
    }
    peer.looks = 0;
    peer.answer = leads ? Peer.ANSWERED : ask(peer.id);
  }

  private CompletableFuture<ReadIndexReplyProto> ask(RaftPeerId peer) {
    RaftGroupMemberId self = division.getMemberId();
    // Well formed, in case the peer has just become the leader.
    RaftClientRequest read =
        RaftClientRequest.newBuilder()
            .setClientId(clientId)
            .setServerId(peer)
            .setGroupId(self.getGroupId())
            .setType(RaftClientRequest.readRequestType())
            .build();
    try {
      return server
          .getServerRpc()
          .async()
          .readIndexAsync(
              ReadIndexRequestProto.newBuilder()
                  .setServerRequest(ClientProtoUtils.toRaftRpcRequestProtoBuilder(self, peer))
                  .setClientRequest(ClientProtoUtils.toRaftClientRequestProto(read))
                  .build());
    } catch (IOException | RuntimeException e) {
      // The server is closing.
      return CompletableFuture.failedFuture(Status.UNAVAILABLE.withCause(e).asException());
    }
  }

  private void reconnect(RaftPeerId peer) {
    // Ratis gives open calls three seconds to end, which they cannot; not on an interrupted thread.
    Thread.currentThread().interrupt();
    try {
      server.getServerRpc().handleException(peer, new IOException("no answer"), true);
    } finally {
      boolean unused = Thread.interrupted();
    }
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }

  /** What is known of a peer. */
  private static final class Peer {
    private static final CompletableFuture<ReadIndexReplyProto> ANSWERED =
        CompletableFuture.completedFuture(ReadIndexReplyProto.getDefaultInstance());

    private final RaftPeerId id;

    /** To the newest question. */
    private CompletableFuture<ReadIndexReplyProto> answer = ANSWERED;

    /** How often that was looked for in vain. */
    private int looks;

    /** How often it may be. */
    private int patience = LOOKS;

    /** Whether the question before had no answer. */
    private boolean silent;

    Peer(RaftPeerId id) {
      this.id = id;
    }

    /** Whether the peer said anything, if only that something is wrong with it. */
    boolean isAnswering() {
      if (!answer.isDone()) {
        return false;
      }
      Status status =
          answer.handle((reply, e) -> e == null ? Status.OK : Status.fromThrowable(e)).join();
      return switch (status.getCode()) {
        case UNAVAILABLE, DEADLINE_EXCEEDED, CANCELLED -> false;
        default -> true;
      };
    }
  }
}
