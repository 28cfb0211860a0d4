package io.varve.node.raft;

import io.varve.node.membership.LocalRaftServer;
import io.varve.proto.v1.MemberLink;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.Timestamp;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the leader's latest appender for each member, running or not, and the member's last reply.
 * Restarts an appender that Ratis has stopped although its member is in the group. Thread-safe.
 */
final class MemberLinks {
  private static final Logger LOG = LoggerFactory.getLogger(MemberLinks.class);

  private final Map<String, TrackedAppender> senders = new HashMap<>();

  /** Each member's last reply in this term or, without one, when it was first tracked. */
  private final Map<String, Timestamp> lastResponses = new HashMap<>();

  private long term;

  synchronized void add(TrackedAppender sender) {
    enter(sender.term());
    String id = sender.getFollowerId().toString();
    noteAnswer(id);
    senders.put(id, sender);
  }

  private void enter(long newTerm) {
    if (newTerm > term) {
      term = newTerm;
      senders.clear();
      lastResponses.clear();
    }
  }

  private Timestamp noteAnswer(String id) {
    TrackedAppender sender = senders.get(id);
    if (sender != null) {
      sender.lastAnswer().ifPresent(time -> lastResponses.put(id, time));
    }
    return lastResponses.computeIfAbsent(id, missed -> Timestamp.currentTime());
  }

  /** Returns the members' replication state in {@code leaderTerm}, by id. */
  synchronized Map<String, MemberLink> of(long leaderTerm, Collection<String> members) {
    enter(leaderTerm);
    Map<String, MemberLink> links = new TreeMap<>();
    for (String id : members) {
      MemberLink.Builder link =
          MemberLink.newBuilder().setSilentMillis(noteAnswer(id).elapsedTimeMs());
      TrackedAppender sender = senders.get(id);
      if (sender != null && sender.isRunning()) {
        link.setRefillLackingBytes(sender.lackingBytes());
        sender
            .refill()
            .ifPresent(refill ->
                link.setRefillBytes(refill.bytes()).setRefillSentBytes(refill.sentBytes()));
      }
      links.put(id, link.build());
    }
    return links;
  }

  /** See {@link LocalRaftServer#keepSending}. */
  void keepSending(RaftServer.Division leader) {
    RaftConfiguration group = leader.getRaftConf();
    Stream.concat(
            group.getCurrentPeers().stream(), group.getCurrentPeers(RaftPeerRole.LISTENER).stream())
        .forEach(peer -> keepSending(leader, peer));
  }

  private void keepSending(RaftServer.Division leader, RaftPeer peer) {
    TrackedAppender sender = senderTo(peer);
    if (sender == null) {
      return;
    }
    var _ = sender.markIfMember();
    if (sender.isAbandoned()) {
      // Ratis steps down under this lock.
      synchronized (leader) {
        if (leader.getInfo().isLeader()
            && leader.getInfo().getCurrentTerm() == sender.term()
            && senderTo(peer) == sender) {
          LOG.warn("the log appender for {} had stopped; restarting it", peer.getId());
          sender.getLeaderState().restart(sender);
        }
      }
    }
  }

  private synchronized @Nullable TrackedAppender senderTo(RaftPeer peer) {
    return senders.get(peer.getId().toString());
  }
}
