package io.varve.node.membership;

import io.varve.proto.v1.DescribeResponse;

/** Describes and administers a node's cluster. Thread-safe. */
public interface Administration {

  /** Returns this node's view of the cluster. Blocks up to a second; needs no majority. */
  DescribeResponse describe();

  /**
   * Changes of membership.
   *
   * @throws io.grpc.StatusRuntimeException {@code UNAVAILABLE} while this node takes no part in a
   *     cluster
   */
  MembershipChanges membership();

  /**
   * Activates this release's highest format level if every member is running and supports it.
   * Idempotent. Blocks for a bounded time.
   *
   * @return the active level
   * @throws io.grpc.StatusRuntimeException {@code FAILED_PRECONDITION} naming the members that are
   *     not ready; {@code UNAVAILABLE} on a non-leader
   */
  int activate();

  /**
   * Returns the membership version, a space, and the comma-separated client addresses. Never
   * blocks.
   */
  String memberAddresses();
}
