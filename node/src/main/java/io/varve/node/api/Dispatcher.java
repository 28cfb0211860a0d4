package io.varve.node.api;

import com.google.common.util.concurrent.Uninterruptibles;
import io.grpc.Context;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCalls;
import io.varve.node.rpc.Rpc;
import io.varve.node.rpc.RpcHandlers;
import io.varve.node.rpc.RpcTable;
import io.varve.node.scheduling.ThreadPools;
import io.varve.node.wire.ErrorException;
import io.varve.node.wire.Errors;
import io.varve.proto.v1.ErrorCode;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;

/** Serves each RPC as its row in the {@link RpcTable} says. Thread-safe. */
final class Dispatcher implements AutoCloseable {

  private static final int MAX_QUEUED_CALLS = 256;

  private final RpcHandlers handlers;
  private final LeaderRouter leader;
  private final ExecutorService priority;
  private final ExecutorService direct;

  /**
   * In a shared pool, two nodes that forward to each other during a leader change would deadlock.
   */
  private final ExecutorService forwarded;

  Dispatcher(RpcHandlers handlers, LeaderRouter leader, int threads) {
    this.handlers = handlers;
    this.leader = leader;
    this.priority = ThreadPools.bounded("cluster-call", threads, MAX_QUEUED_CALLS);
    this.direct = ThreadPools.bounded("admin-call", threads, MAX_QUEUED_CALLS);
    this.forwarded = ThreadPools.bounded("forwarded-call", threads, MAX_QUEUED_CALLS);
  }

  /** Completes a service with the handlers of the table. */
  ServerServiceDefinition bind(ServerServiceDefinition service) {
    var bound = ServerServiceDefinition.builder(service.getServiceDescriptor());
    service.getMethods().forEach(method -> bound.addMethod(bind(method)));
    return MalformedRequestGuard.of(bound.build());
  }

  private <Q, A> ServerMethodDefinition<Q, A> bind(ServerMethodDefinition<Q, A> method) {
    Rpc<Q, A> rpc = RpcTable.of(method.getMethodDescriptor());
    if (rpc.route() == Rpc.Route.SERVICE) {
      return method;
    }
    ServerCallHandler<Q, A> handler =
        rpc.hasHandler()
            ? ServerCalls.asyncUnaryCall((request, responses) -> {
              responses.onNext(handle(rpc, method.getMethodDescriptor(), request));
              responses.onCompleted();
            })
            : method.getServerCallHandler();
    return method.withServerCallHandler(
        (call, headers) -> offload(call, handler.startCall(call, headers), pool(rpc)));
  }

  private Executor pool(Rpc<?, ?> rpc) {
    return rpc.route() == Rpc.Route.PRIORITY || isDraining()
        ? priority
        : CallContext.isForwarded() ? forwarded : direct;
  }

  private <Q, A> A handle(Rpc<Q, A> rpc, MethodDescriptor<Q, A> method, Q sent) {
    if (isDraining()) {
      throw new ErrorException(ErrorCode.ERROR_CODE_UNAVAILABLE, "this node is shutting down");
    }
    if (Context.current().isCancelled()) {
      throw new ErrorException(
          ErrorCode.ERROR_CODE_DEADLINE_EXCEEDED,
          "the call was cancelled or timed out while queued");
    }
    Q request = rpc.prepare(handlers, sent, CallContext.tokenName());
    Supplier<A> here = () -> rpc.handle(handlers, request, CallContext.visibleLogs());
    return rpc.needsLeader(request) ? leader.call(method, request, here) : here.get();
  }

  /** The transport's threads must never block. A unary method runs when its request is complete. */
  private static <Q> ServerCall.Listener<Q> offload(
      ServerCall<Q, ?> call, ServerCall.Listener<Q> listener, Executor pool) {
    return new SimpleForwardingServerCallListener<>(listener) {
      @Override
      public void onHalfClose() {
        try {
          pool.execute(Context.current().wrap(this::serve));
        } catch (RejectedExecutionException e) {
          String why = "too many concurrent cluster requests on this node";
          Statuses.close(call, Statuses.of(Errors.of(ErrorCode.ERROR_CODE_OVERLOADED, why)));
        }
      }

      private void serve() {
        try {
          listener.onHalfClose();
        } catch (StatusRuntimeException e) {
          Statuses.close(call, Statuses.passedOn(e));
        } catch (RuntimeException e) {
          Statuses.close(call, Statuses.of(Errors.of(e)));
        }
      }
    };
  }

  /** Ends the calls of clients, so that their audit records can be written before appends stop. */
  void drain(Duration timeout) {
    direct.shutdown();
    var _ = Uninterruptibles.awaitTerminationUninterruptibly(direct, timeout);
  }

  private boolean isDraining() {
    return direct.isShutdown();
  }

  @Override
  public void close() {
    List.of(priority, direct, forwarded).forEach(ExecutorService::shutdownNow);
  }
}
