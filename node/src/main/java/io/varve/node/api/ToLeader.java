package io.varve.node.api;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import io.varve.node.membership.Administration;
import io.varve.node.membership.MembershipChanges;
import io.varve.node.routing.AppendRouter;
import io.varve.node.routing.Forwarding;
import io.varve.node.wire.ErrorException;
import io.varve.proto.v1.ClusterServiceGrpc;
import io.varve.proto.v1.ClusterServiceGrpc.ClusterServiceBlockingStub;
import io.varve.proto.v1.ErrorCode;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;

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
    return call(
        () -> here.apply(cluster.membership()),
        channel -> there.apply(ClusterServiceGrpc.newBlockingStub(channel)));
  }

  /** The same for a call of any service. */
  <A> A call(Supplier<A> here, Function<Channel, A> there) {
    if (!room.tryAcquire()) {
      throw new ErrorException(
          ErrorCode.ERROR_CODE_OVERLOADED, "other changes of the cluster are under way");
    }
    try {
      long deadline = System.nanoTime() + PATIENCE_NANOS;
      while (true) {
        try {
          // Refused by name where this node does not lead.
          return elsewhere().map(leader -> there.apply(until(deadline, leader))).orElseGet(here);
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

  /** Where the call that is being handled on this thread is forwarded, if it is. Never blocks. */
  Optional<Channel> elsewhere() {
    return router
        .leader()
        .filter(leader -> !leader.id().equals(router.nodeId()) && !ForwardedCalls.isForwarded())
        .map(
            leader -> {
              Metadata headers = new Metadata();
              headers.put(Forwarding.FORWARDED, router.nodeId());
              VisibleLogs.tell(headers);
              return ClientInterceptors.intercept(
                  router.channelTo(leader), MetadataUtils.newAttachHeadersInterceptor(headers));
            });
  }

  private static Channel until(long deadlineNanos, Channel channel) {
    return ClientInterceptors.intercept(
        channel,
        new ClientInterceptor() {
          @Override
          public <Q, A> ClientCall<Q, A> interceptCall(
              MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
            return next.newCall(
                method,
                options.withDeadlineAfter(
                    Math.max(deadlineNanos - System.nanoTime(), 1), TimeUnit.NANOSECONDS));
          }
        });
  }
}
