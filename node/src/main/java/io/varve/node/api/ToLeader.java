package io.varve.node.api;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import io.varve.node.membership.Administration;
import io.varve.node.membership.MembershipChanges;
import io.varve.node.routing.AppendRouter;
import io.varve.node.routing.Forwarding;
import io.varve.node.routing.Leader;
import io.varve.node.wire.ErrorException;
import io.varve.proto.v1.ClusterServiceGrpc;
import io.varve.proto.v1.ClusterServiceGrpc.ClusterServiceBlockingStub;
import io.varve.proto.v1.ErrorCode;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Has the leader change the cluster, whichever node was asked: not every caller reaches every node.
 * Tries again while leadership moves, as it does when the leader itself is removed. Thread-safe;
 * blocks its caller.
 */
final class ToLeader {

  /** How long a change is tried, if the caller does not give up before. */
  private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final long PAUSE_MILLIS = 50;

  /** Few threads serve what blocks, and other nodes' questions need them, too. */
  private static final int CHANGES_AT_A_TIME = 2;

  private final AppendRouter router;
  private final Administration cluster;
  private final Semaphore room = new Semaphore(CHANGES_AT_A_TIME);

  ToLeader(AppendRouter router, Administration cluster) {
    this.router = router;
    this.cluster = cluster;
  }

  /**
   * Makes a change.
   *
   * @param here makes it if this node leads
   * @param there asks the leader
   */
  <A> A change(Function<MembershipChanges, A> here, Function<ClusterServiceBlockingStub, A> there) {
    if (!room.tryAcquire()) {
      throw new ErrorException(
          ErrorCode.ERROR_CODE_OVERLOADED, "other changes of the cluster are under way");
    }
    try {
      long deadline = System.nanoTime() + PATIENCE_NANOS;
      while (true) {
        try {
          return attempt(here, there, deadline - System.nanoTime());
        } catch (StatusRuntimeException e) {
          if (e.getStatus().getCode() != Status.Code.UNAVAILABLE
              || ForwardedCalls.isForwarded()
              || Context.current().isCancelled()
              || System.nanoTime() - deadline > 0) {
            throw e;
          }
        }
        TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new ErrorException(ErrorCode.ERROR_CODE_UNAVAILABLE, "this node stops");
    } finally {
      room.release();
    }
  }

  private <A> A attempt(
      Function<MembershipChanges, A> here,
      Function<ClusterServiceBlockingStub, A> there,
      long nanos) {
    Optional<Leader> leader = router.leader();
    boolean elsewhere = leader.filter(known -> !known.id().equals(router.nodeId())).isPresent();
    if (!elsewhere || ForwardedCalls.isForwarded()) {
      // Refused by name where this node does not lead.
      return here.apply(cluster.membership());
    }
    Metadata headers = new Metadata();
    headers.put(Forwarding.FORWARDED, router.nodeId());
    return there.apply(
        ClusterServiceGrpc.newBlockingStub(router.channelTo(leader.orElseThrow()))
            .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
            .withDeadlineAfter(Math.max(nanos, 1), TimeUnit.NANOSECONDS));
  }
}
