package io.varve.client;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;

/**
 * One node's view of the cluster.
 *
 * @param clusterId the cluster id; empty until the cluster is founded (bootstrapped)
 * @param logIdentity the identity of the default log; empty until the cluster is founded
 * @param nodeId the responding node's id
 * @param leaderId the leader's node id, if known
 * @param term the current Raft term
 * @param members all members
 * @param removedMembers the ids of removed members
 * @param formatLevel the active version of the log format; 1 is that of the first release. Raised
 *     by {@link ClusterAdmin#activate()}
 * @param standbys the ids of the members that are {@linkplain ClusterAdmin#addStandby standbys}. A
 *     token without access to the default log sees no such members
 */
public record ClusterDescription(
    Optional<UUID> clusterId,
    Optional<UUID> logIdentity,
    String nodeId,
    Optional<String> leaderId,
    long term,
    List<Member> members,
    List<String> removedMembers,
    int formatLevel,
    List<String> standbys) {

  public ClusterDescription {
    Objects.requireNonNull(clusterId, "clusterId");
    Objects.requireNonNull(logIdentity, "logIdentity");
    Objects.requireNonNull(nodeId, "nodeId");
    Objects.requireNonNull(leaderId, "leaderId");
    members = List.copyOf(members);
    removedMembers = List.copyOf(removedMembers);
    standbys = List.copyOf(standbys);
  }

  /** Returns the highest format level that any member supports. */
  public int newestFormatLevel() {
    return members.stream().mapToInt(Member::formatLevel).reduce(formatLevel, Math::max);
  }

  /**
   * Returns the ids of the members that block activating {@link #newestFormatLevel()} because they
   * are unreachable or do not support it. Empty once it is active.
   */
  public List<String> activationWaitsFor() {
    int newest = newestFormatLevel();
    return members.stream()
        .filter(member -> formatLevel < newest && member.formatLevel() < newest)
        .map(Member::id)
        .toList();
  }

  /**
   * A cluster member.
   *
   * @param id its node id
   * @param clientAddress HOST:PORT for clients
   * @param peerAddress HOST:PORT for peers
   * @param role its current role
   * @param reachable whether the responding node could reach it just now
   * @param head its last applied position; 0 if unreachable
   * @param appliedIndex its last applied Raft index
   * @param listener whether it is configured as non-voting until promoted
   * @param formatLevel the highest format level it supports; 0 if unreachable
   * @param link its replication state; empty for the leader, or if no leader reports it
   * @param diverged the explanation, if it stopped participating because the leader lacks entries
   *     that it knew to be committed
   */
  public record Member(
      String id,
      String clientAddress,
      String peerAddress,
      Role role,
      boolean reachable,
      long head,
      long appliedIndex,
      boolean listener,
      int formatLevel,
      Optional<Link> link,
      Optional<String> diverged) {
    public Member {
      Objects.requireNonNull(link, "link");
      Objects.requireNonNull(diverged, "diverged");
      Objects.requireNonNull(id, "id");
      Objects.requireNonNull(clientAddress, "clientAddress");
      Objects.requireNonNull(peerAddress, "peerAddress");
      Objects.requireNonNull(role, "role");
    }
  }

  /**
   * The leader's view of replication to a member.
   *
   * @param silence the time since the member last responded to the leader's Raft server; normally
   *     under a second or two
   * @param refillBytes the size of the refill (snapshot transfer) in progress; 0 = none
   * @param refillSentBytes the bytes sent so far
   */
  public record Link(Duration silence, long refillBytes, long refillSentBytes) {
    public Link {
      Objects.requireNonNull(silence, "silence");
    }
  }

  /** A member's current role. */
  public enum Role {
    /** The member is unreachable. */
    UNKNOWN,
    /** The Raft leader, which orders appends. */
    LEADER,
    /** A voting follower. */
    FOLLOWER,
    /** A voter that is standing for election. */
    CANDIDATE,
    /** A non-voting follower (learner), for example while catching up. */
    LISTENER,
    /** A node with an empty disk, waiting to found or join a cluster. */
    WAITING
  }
}
