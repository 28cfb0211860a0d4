package io.varve.client;

import java.util.Collection;
import java.util.concurrent.CompletableFuture;

/**
 * Changes the membership, leader and format level of a running cluster. Thread-safe. {@link
 * VarveClient#describe()} shows the resulting state.
 *
 * <p>Every change is idempotent. A change that the cluster's current state does not allow fails
 * with {@link FailedPreconditionException}, whose message gives the reason. An invalid argument
 * fails with {@link InvalidArgumentException}. Methods that return no future block.
 */
public interface ClusterAdmin {

  /**
   * Returns an admin whose changes are rejected unless the cluster has exactly these members. This
   * guards against concurrent changes.
   *
   * @param memberIds the ids of all members before the change, in any order; empty = no check
   */
  ClusterAdmin expecting(Collection<String> memberIds);

  /**
   * Adds a voting member, or promotes a listener. The node participates once it runs and has caught
   * up.
   *
   * @param id the node id, 1 to 64 characters of {@code A-Za-z0-9._-}
   * @param peerAddress HOST:PORT for peers; cannot be changed later. Empty keeps the address of a
   *     current or former member
   * @param clientAddress HOST:PORT for clients; empty as for {@code peerAddress}
   */
  CompletableFuture<Void> addMemberAsync(String id, String peerAddress, String clientAddress);

  /** Blocking form of {@link #addMemberAsync}. */
  void addMember(String id, String peerAddress, String clientAddress);

  /** Adds a listener (learner): a member that replicates but does not vote until promoted. */
  CompletableFuture<Void> addListenerAsync(String id, String peerAddress, String clientAddress);

  /** Blocking form of {@link #addListenerAsync}. */
  void addListener(String id, String peerAddress, String clientAddress);

  /**
   * Adds a standby, or turns a listener into one. A standby is a listener that clients use only if
   * it is among their targets. Blocks.
   *
   * @throws FailedPreconditionException if the node votes, or format level 5 is not active
   */
  void addStandby(String id, String peerAddress, String clientAddress);

  /** Promotes a listener to a voter once it has caught up. */
  CompletableFuture<Void> promoteMemberAsync(String id);

  /** Blocking form of {@link #promoteMemberAsync}. */
  void promoteMember(String id);

  /**
   * Removes a member permanently, transferring leadership first if it is the leader. Rejected
   * unless a majority of the remaining voters is reachable.
   */
  CompletableFuture<Void> removeMemberAsync(String id);

  /** Blocking form of {@link #removeMemberAsync}. */
  void removeMember(String id);

  /**
   * Removes a member even if no majority of the remaining voters is reachable. Appends then fail
   * until one is.
   */
  CompletableFuture<Void> removeMemberEvenWithoutMajorityAsync(String id);

  /** Blocking form of {@link #removeMemberEvenWithoutMajorityAsync}. */
  void removeMemberEvenWithoutMajority(String id);

  /** Transfers leadership to a voter. Completes with the leader's id. */
  CompletableFuture<String> transferLeadershipAsync(String to);

  /** Blocking form of {@link #transferLeadershipAsync}. */
  String transferLeadership(String to);

  /**
   * Transfers leadership from a node to an up-to-date voter near a majority; does nothing if that
   * node is not the leader. Completes with the leader's id.
   */
  CompletableFuture<String> stepDownAsync(String from);

  /** Blocking form of {@link #stepDownAsync}. */
  String stepDown(String from);

  /**
   * Activates the newest format level. This is irreversible: older releases can no longer open the
   * log. Rejected unless every member is reachable and supports the level. Completes with the
   * active level.
   */
  CompletableFuture<Integer> activateAsync();

  /** Blocking form of {@link #activateAsync}. */
  int activate();
}
