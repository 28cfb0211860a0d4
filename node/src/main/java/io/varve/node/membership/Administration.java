package io.varve.node.membership;

import io.varve.proto.v1.DescribeResponse;

/** What a node tells about its cluster, and takes to change it. Thread-safe. */
public interface Administration {

  /** How the cluster looks from here. Blocks up to a second; needs no majority. */
  DescribeResponse describe();

  /**
   * Changes of membership.
   *
   * @throws io.grpc.StatusRuntimeException {@code UNAVAILABLE} while this node takes no part in a
   *     cluster
   */
  MembershipChanges membership();

  /**
   * Activates the highest format level that this release knows, if every member runs and knows it.
   * Repeated, it changes nothing. Blocks a bounded time.
   *
   * @return the level that is active now
   * @throws io.grpc.StatusRuntimeException {@code FAILED_PRECONDITION} with the members that it
   *     waits for; {@code UNAVAILABLE} where this node does not lead
   */
  int activate();

  /**
   * Where clients reach the members: how often the membership was changed, a blank, and the
   * addresses with commas between. Never blocks.
   */
  String memberAddresses();
}
