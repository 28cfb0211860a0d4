package io.varve.node.membership;

import io.grpc.StatusRuntimeException;
import io.varve.node.config.MemberConfig;
import io.varve.node.wire.ErrorException;
import io.varve.proto.peer.v1.Belonging;
import java.util.Collection;

/**
 * Membership operations for operators. They run only on the leader, are idempotent across leaders,
 * and block for a bounded time.
 *
 * <p>An invalid argument throws {@link ErrorException}. Other failures throw {@link
 * StatusRuntimeException}: {@code FAILED_PRECONDITION} if the cluster's state forbids the change,
 * {@code UNAVAILABLE} on a transient error or a non-leader.
 *
 * <p>A call is rejected if {@code expected} is non-empty and differs from the current member ids.
 */
public interface MembershipChanges {

  /**
   * Adds or re-adds a member, which participates once it is running and has caught up.
   *
   * @param member the id and addresses; an empty address keeps its previous value
   * @param wanted voter, listener or standby
   */
  void add(MemberConfig member, Belonging wanted, Collection<String> expected);

  /**
   * Removes a member permanently.
   *
   * @param evenWithoutMajority whether to proceed if too few other voters respond
   */
  void remove(String id, Collection<String> expected, boolean evenWithoutMajority);

  /** Lets a listener vote, once it has caught up. */
  void promote(String id, Collection<String> expected);

  /**
   * Transfers leadership.
   *
   * @param to the new leader; empty selects an up-to-date voter near a majority
   * @param from if not empty, transfer only if this member leads
   * @return the current leader's id
   */
  String transfer(String to, String from);
}
