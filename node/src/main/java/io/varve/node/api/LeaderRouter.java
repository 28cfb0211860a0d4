package io.varve.node.api;

import com.google.common.util.concurrent.Uninterruptibles;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.varve.node.routing.AppendRouter;
import io.varve.node.routing.Leader;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Routes administrative calls to the leader, because not every client can reach every node. Retries
 * during a leader change, such as when the leader is removed. Thread-safe; blocks its caller.
 */
final class LeaderRouter {

  /** How long a call is retried, unless the caller cancels earlier. */
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final long PAUSE_MILLIS = 50;

  /** Retries end this long before the caller's deadline, so that it learns why they failed. */
  private static final long REPLY_MILLIS = 250;

  private final AppendRouter router;

  LeaderRouter(AppendRouter router) {
    this.router = router;
  }

  /**
   * Forwards a unary call to the leader, or runs {@code here}, which refuses unless this node
   * leads.
   */
  <Q, A> A call(MethodDescriptor<Q, A> method, Q request, Supplier<A> here) {
    Deadline deadline = Deadline.after(TIMEOUT_NANOS, TimeUnit.NANOSECONDS);
    CallOptions options = CallOptions.DEFAULT.withDeadline(deadline);
    while (true) {
      try {
        return elsewhere()
            .map(leader ->
                ClientCalls.blockingUnaryCall(channelTo(leader), method, options, request))
            .orElseGet(here);
      } catch (StatusRuntimeException e) {
        if (e.getStatus().getCode() != Status.Code.UNAVAILABLE
            || CallContext.isForwarded()
            || Context.current().isCancelled()
            || Thread.currentThread().isInterrupted()
            || callerIsAboutToTimeOut()
            || deadline.isExpired()) {
          throw e;
        }
      }
      Uninterruptibles.sleepUninterruptibly(Duration.ofMillis(PAUSE_MILLIS));
    }
  }

  private static boolean callerIsAboutToTimeOut() {
    Deadline deadline = Context.current().getDeadline();
    return deadline != null && deadline.timeRemaining(TimeUnit.MILLISECONDS) < REPLY_MILLIS;
  }

  /** The node to which the current call is forwarded; empty if it stays here. Never blocks. */
  Optional<Leader> elsewhere() {
    return router
        .leader()
        .filter(leader -> !leader.id().equals(router.nodeId()) && !CallContext.isForwarded());
  }

  /** Returns a channel that forwards as the current call's caller. */
  Channel channelTo(Leader leader) {
    return ClientInterceptors.intercept(
        router.channelTo(leader),
        MetadataUtils.newAttachHeadersInterceptor(CallContext.forwardingHeaders(router.nodeId())));
  }
}
