package io.varve.node.membership;

import io.grpc.StatusRuntimeException;
import io.varve.node.config.MemberConfig;
import io.varve.node.wire.ErrorException;
import java.util.Collection;

/**
 * What operators change about who belongs to the cluster. Only the leader can. Each may be
 * repeated, on any leader: what is so already counts as done. Blocks a bounded time.
 *
 * <p>Each throws an {@link ErrorException} for an argument that can never be right, and a {@link
 * StatusRuntimeException} for what the cluster cannot do: {@code FAILED_PRECONDITION} as it is now,
 * {@code UNAVAILABLE} at this moment or on this node.
 *
 * <p>Where a call takes the members that the caller expects, it is refused if there are others;
 * none = it does not matter.
 */
public interface MembershipChanges {

  /**
   * Makes a node a member, or a member again. It takes part once it runs and has caught up.
   *
   * @param member who, and where; an address that is empty stays what it was
   * @param listener whether it follows without ever voting, until it is promoted
   */
  void add(MemberConfig member, boolean listener, Collection<String> expected);

  /**
   * Takes a member out for good.
   *
   * @param evenWithoutMajority whether to do it even if too few of the others answer
   */
  void remove(String id, Collection<String> expected, boolean evenWithoutMajority);

  /** Lets a listener vote, once it has caught up. */
  void promote(String id, Collection<String> expected);

  /**
   * Hands leadership over.
   *
   * @param to who shall lead; empty = the one that has come furthest
   * @param from who shall lead no more: nothing is done if another one does; empty = whoever leads
   * @return who leads now
   */
  String transfer(String to, String from);
}
