package io.varve.client;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;

/**
 * The cluster as one of its nodes sees it.
 *
 * @param clusterId the cluster's id; empty while it is not founded
 * @param logIdentity the identity of the default log; empty while the cluster is not founded
 * @param nodeId the answering node's id
 * @param leaderId the leader's node id, if the answering node knows one
 * @param term the current Raft term
 * @param members all members
 * @param removedMembers ids of those that were removed; empty if the answering node is of a release
 *     that does not tell
 * @param formatLevel what may stand in the log; 1 is what the first release knows. Raised by {@link
 *     ClusterAdmin#activate()}
 */
public record ClusterDescription(
    Optional<UUID> clusterId,
    Optional<UUID> logIdentity,
    String nodeId,
    Optional<String> leaderId,
    long term,
    List<Member> members,
    List<String> removedMembers,
    int formatLevel) {

  public ClusterDescription {
    Objects.requireNonNull(clusterId, "clusterId");
    Objects.requireNonNull(logIdentity, "logIdentity");
    Objects.requireNonNull(nodeId, "nodeId");
    Objects.requireNonNull(leaderId, "leaderId");
    members = List.copyOf(members);
    removedMembers = List.copyOf(removedMembers);
  }

  /** The highest format level that a member knows. */
  public int newestFormatLevel() {
    return members.stream().mapToInt(Member::formatLevel).reduce(formatLevel, Math::max);
  }

  /**
   * Ids of the members for which the activation of {@link #newestFormatLevel()} waits: they do not
   * answer, or do not know it. Nobody once it is active.
   */
  public List<String> activationWaitsFor() {
    int newest = newestFormatLevel();
    return members.stream()
        .filter(member -> formatLevel < newest && member.formatLevel() < newest)
        .map(Member::id)
        .toList();
  }

  /** A cluster from which nobody was removed, at the first format level. */
  public ClusterDescription(
      Optional<UUID> clusterId,
      Optional<UUID> logIdentity,
      String nodeId,
      Optional<String> leaderId,
      long term,
      List<Member> members) {
    this(clusterId, logIdentity, nodeId, leaderId, term, members, List.of(), 1);
  }

  /**
   * One node.
   *
   * @param id its node id
   * @param clientAddress where clients reach it, HOST:PORT
   * @param peerAddress where its peers reach it, HOST:PORT
   * @param role what it does
   * @param reachable whether it answered the answering node just now
   * @param head the newest position it has applied; 0 also when it did not answer
   * @param appliedIndex the newest Raft index it has applied
   * @param listener whether it is to follow without a vote until it is promoted
   * @param formatLevel the highest format level that it knows; 0 when it did not answer
   * @param link how it takes entries from the leader; empty for the leader, and when no leader
   *     tells
   * @param diverged why it has stopped taking part: the leader lacks entries that it knew as
   *     committed. Empty = it has not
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

    /** A member of which no leader tells, and that has not diverged. */
    public Member(
        String id,
        String clientAddress,
        String peerAddress,
        Role role,
        boolean reachable,
        long head,
        long appliedIndex,
        boolean listener,
        int formatLevel) {
      this(
          id,
          clientAddress,
          peerAddress,
          role,
          reachable,
          head,
          appliedIndex,
          listener,
          formatLevel,
          Optional.empty(),
          Optional.empty());
    }

    /** A member that is to vote and knows the first format level. */
    public Member(
        String id,
        String clientAddress,
        String peerAddress,
        Role role,
        boolean reachable,
        long head,
        long appliedIndex) {
      this(id, clientAddress, peerAddress, role, reachable, head, appliedIndex, false, 1);
    }
  }

  /**
   * What the leader knows of its sending to a member.
   *
   * @param silence how long ago the member last answered the leader's Raft server; under a second
   *     or two when all is well
   * @param refillBytes the size of the copy of the store that the member is being sent; 0 = none is
   * @param refillSentBytes how much of it was sent
   */
  public record Link(Duration silence, long refillBytes, long refillSentBytes) {
    public Link {
      Objects.requireNonNull(silence, "silence");
    }
  }

  /** What a member does. */
  public enum Role {
    /** Not known: the member did not answer. */
    UNKNOWN,
    /** It orders appends. */
    LEADER,
    /** It votes and follows. */
    FOLLOWER,
    /** It votes and seeks to become the leader. */
    CANDIDATE,
    /** It follows without a vote: it is catching up. */
    LISTENER,
    /** Its disk is empty and it waits to be founded or to join. */
    WAITING
  }
}
