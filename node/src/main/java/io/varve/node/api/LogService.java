package io.varve.node.api;

import com.google.protobuf.ByteString;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.varve.node.read.LogReads;
import io.varve.node.read.MessageSink;
import io.varve.node.routing.AppendRouter;
import io.varve.node.wire.ErrorException;
import io.varve.node.wire.Errors;
import io.varve.proto.v1.AppendRequest;
import io.varve.proto.v1.AppendResponse;
import io.varve.proto.v1.AppendStreamRequest;
import io.varve.proto.v1.AppendStreamResponse;
import io.varve.proto.v1.CheckRevocationRequest;
import io.varve.proto.v1.CheckRevocationResponse;
import io.varve.proto.v1.CheckShareRequest;
import io.varve.proto.v1.CheckShareResponse;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.GetAppendRequest;
import io.varve.proto.v1.GetAppendResponse;
import io.varve.proto.v1.GetChainHashRequest;
import io.varve.proto.v1.GetChainHashResponse;
import io.varve.proto.v1.GetHeadRequest;
import io.varve.proto.v1.GetHeadResponse;
import io.varve.proto.v1.GetOriginRequest;
import io.varve.proto.v1.GetOriginResponse;
import io.varve.proto.v1.GetPositionRequest;
import io.varve.proto.v1.GetPositionResponse;
import io.varve.proto.v1.GetSourceRequest;
import io.varve.proto.v1.GetSourceResponse;
import io.varve.proto.v1.ListLogsRequest;
import io.varve.proto.v1.ListLogsResponse;
import io.varve.proto.v1.ListSharesRequest;
import io.varve.proto.v1.ListSharesResponse;
import io.varve.proto.v1.ListSourcesRequest;
import io.varve.proto.v1.ListSourcesResponse;
import io.varve.proto.v1.ListTimersRequest;
import io.varve.proto.v1.ListTimersResponse;
import io.varve.proto.v1.LogServiceGrpc;
import io.varve.proto.v1.ReadBatchRequest;
import io.varve.proto.v1.ReadBatchResponse;
import io.varve.proto.v1.ReadLatestRequest;
import io.varve.proto.v1.ReadLatestResponse;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.ReadResponse;
import io.varve.proto.v1.SubscribeRequest;
import io.varve.proto.v1.SubscribeResponse;
import io.varve.proto.v1.WatchLogsRequest;
import io.varve.proto.v1.WatchLogsResponse;
import io.varve.sources.LogNames;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.ObjLongConsumer;
import java.util.function.Supplier;

/** The RPCs that append to and read logs. */
final class LogService extends LogServiceGrpc.LogServiceImplBase {

  private final LogGates gates;
  private final AppendRouter router;
  private final LogReads reads;

  LogService(LogGates gates, AppendRouter router, LogReads reads) {
    this.gates = gates;
    this.router = router;
    this.reads = reads;
  }

  /**
   * Returns the service definition. AppendStream bypasses the generated stub, to access the call's
   * headers and minimize the cost per append.
   */
  ServerServiceDefinition definition() {
    ServerServiceDefinition generated = bindService();
    ServerServiceDefinition.Builder service =
        ServerServiceDefinition.builder(generated.getServiceDescriptor());
    String appendStream = LogServiceGrpc.getAppendStreamMethod().getFullMethodName();
    for (ServerMethodDefinition<?, ?> method : generated.getMethods()) {
      if (!method.getMethodDescriptor().getFullMethodName().equals(appendStream)) {
        service.addMethod(method);
      }
    }
    return service
        .addMethod(
            LogServiceGrpc.getAppendStreamMethod(),
            (call, headers) -> AppendStreamCall.start(call, headers, gates, router))
        .build();
  }

  @Override
  public StreamObserver<AppendStreamRequest> appendStream(
      StreamObserver<AppendStreamResponse> responses) {
    throw new IllegalStateException("served by AppendStreamCall");
  }

  @Override
  public void append(AppendRequest request, StreamObserver<AppendResponse> responses) {
    LogGates.Admitted admitted =
        gates.admit(request.getLog(), request.getLogIdentity(), request.getAppend());
    if (admitted.refusal().isPresent()) {
      responses.onError(Statuses.of(admitted.refusal().get()));
    } else {
      UnaryAppend.start(
          admitted.destination(),
          AuthenticatedCall.current()
              .map(caller -> caller.attributed(request.getAppend()))
              .orElse(request.getAppend()),
          (ServerCallStreamObserver<AppendResponse>) responses,
          Function.identity(),
          router);
    }
  }

  @Override
  public void getAppend(GetAppendRequest request, StreamObserver<GetAppendResponse> responses) {
    answer(
        request.getLog(),
        gate -> gate.checkLookup(request.getLogIdentity(), request.getAppendId()),
        deadline -> reads.append(request, deadline),
        responses);
  }

  @Override
  public void read(ReadRequest request, StreamObserver<ReadResponse> responses) {
    stream(
        request.getLog(),
        request.getLogIdentity(),
        (sink, deadline) -> reads.read(request, sink, deadline),
        responses);
  }

  @Override
  public void subscribe(SubscribeRequest request, StreamObserver<SubscribeResponse> responses) {
    // gRPC accepts this only while the call starts, and the stream may begin later.
    ((ServerCallStreamObserver<SubscribeResponse>) responses)
        .setOnReadyThreshold(reads.subscriptionBytesAhead());
    stream(
        request.getLog(),
        request.getLogIdentity(),
        (sink, deadline) -> reads.subscribe(request, sink, deadline),
        responses);
  }

  @Override
  public void readBatch(ReadBatchRequest request, StreamObserver<ReadBatchResponse> responses) {
    answer(
        reads.batch(
            request,
            (log, identity) -> gates.check(log, gate -> gate.checkRead(identity)).isEmpty(),
            CallDeadline.ofCurrentCall()),
        responses);
  }

  @Override
  public void listLogs(ListLogsRequest request, StreamObserver<ListLogsResponse> responses) {
    List<String> visible = CallContext.visibleLogs().ofToken();
    answer(
        LogNames.DEFAULT,
        gate -> gate.checkRead(ByteString.EMPTY),
        deadline -> reads.logs(request, visible, deadline),
        responses);
  }

  @Override
  public void watchLogs(WatchLogsRequest request, StreamObserver<WatchLogsResponse> responses) {
    List<String> visible = CallContext.visibleLogs().ofToken();
    stream(
        LogNames.DEFAULT,
        ByteString.EMPTY,
        (sink, deadline) -> reads.watch(request, visible, sink, deadline),
        responses);
  }

  @Override
  public void getSource(GetSourceRequest request, StreamObserver<GetSourceResponse> responses) {
    answer(
        request.getLog(),
        gate -> gate.checkRead(request.getLogIdentity()),
        deadline -> reads.source(request, deadline),
        responses);
  }

  @Override
  public void getHead(GetHeadRequest request, StreamObserver<GetHeadResponse> responses) {
    answer(
        request.getLog(),
        gate -> gate.checkRead(request.getLogIdentity()),
        deadline -> reads.head(request, deadline),
        responses);
  }

  @Override
  public void readLatest(ReadLatestRequest request, StreamObserver<ReadLatestResponse> responses) {
    answer(
        request.getLog(),
        gate -> gate.checkRead(request.getLogIdentity()),
        deadline -> reads.latest(request, deadline),
        responses);
  }

  @Override
  public void listSources(
      ListSourcesRequest request, StreamObserver<ListSourcesResponse> responses) {
    answer(
        request.getLog(),
        gate -> gate.checkRead(request.getLogIdentity()),
        deadline -> reads.sources(request, deadline),
        responses);
  }

  @Override
  public void listTimers(ListTimersRequest request, StreamObserver<ListTimersResponse> responses) {
    answer(
        request.getLog(),
        gate -> gate.checkRead(request.getLogIdentity()),
        deadline -> reads.timers(request, deadline),
        responses);
  }

  @Override
  public void listShares(ListSharesRequest request, StreamObserver<ListSharesResponse> responses) {
    answer(
        request.getLog(),
        gate -> gate.checkRead(request.getLogIdentity()),
        deadline -> reads.shares(request, deadline),
        responses);
  }

  @Override
  public void checkShare(CheckShareRequest request, StreamObserver<CheckShareResponse> responses) {
    answer(
        request.getLog(),
        gate -> gate.checkRead(request.getLogIdentity()),
        deadline -> reads.checkShare(request, deadline),
        responses);
  }

  @Override
  public void checkRevocation(
      CheckRevocationRequest request, StreamObserver<CheckRevocationResponse> responses) {
    answer(
        LogNames.DEFAULT,
        gate -> gate.checkRead(ByteString.EMPTY),
        deadline -> reads.checkRevocation(request, deadline),
        responses);
  }

  @Override
  public void getPosition(
      GetPositionRequest request, StreamObserver<GetPositionResponse> responses) {
    answer(
        request.getLog(),
        gate -> gate.checkRead(request.getLogIdentity()),
        deadline -> reads.position(request, deadline),
        responses);
  }

  @Override
  public void getOrigin(GetOriginRequest request, StreamObserver<GetOriginResponse> responses) {
    answer(
        request.getLog(),
        gate -> gate.checkRead(request.getLogIdentity()),
        deadline -> reads.origin(request, deadline),
        responses);
  }

  @Override
  public void getChainHash(
      GetChainHashRequest request, StreamObserver<GetChainHashResponse> responses) {
    answer(
        request.getLog(),
        gate -> gate.checkRead(request.getLogIdentity()),
        deadline -> reads.chainHash(request, router.nodeId(), deadline),
        responses);
  }

  private <T> void stream(
      String log,
      ByteString identity,
      ObjLongConsumer<MessageSink<T>> start,
      StreamObserver<T> responses) {
    long deadline = CallDeadline.ofCurrentCall();
    ObserverSink<T> sink = new ObserverSink<>((ServerCallStreamObserver<T>) responses);
    var _ =
        known(log, deadline)
            .thenRun(() ->
                gates
                    .check(log, gate -> gate.checkRead(identity))
                    .ifPresentOrElse(sink::failed, () -> start.accept(sink, deadline)))
            .exceptionally(failure -> {
              sink.failed(Errors.of(failure));
              return null;
            });
  }

  /** Completes when this node knows whether a log exists. */
  private CompletableFuture<Void> known(String log, long deadline) {
    return gates.mayBeNew(log) ? reads.caughtUp(deadline) : CompletableFuture.completedFuture(null);
  }

  /** Answers a call about a log, unless its gate refuses it. */
  private <T> void answer(
      String log,
      Function<LogGate, Optional<Error>> check,
      LongFunction<CompletableFuture<T>> call,
      StreamObserver<T> responses) {
    long deadline = CallDeadline.ofCurrentCall();
    Supplier<CompletableFuture<T>> checked =
        () ->
            gates
                .check(log, check)
                .map(error -> CompletableFuture.<T>failedFuture(new ErrorException(error)))
                .orElseGet(() -> call.apply(deadline));
    // Compose only if necessary: cancelling a composed future does not cancel the read.
    answer(
        gates.mayBeNew(log)
            ? reads.caughtUp(deadline).thenCompose(done -> checked.get())
            : checked.get(),
        responses);
  }

  /** Sends a future's result; cancels the future if the caller cancels. */
  private static <T> void answer(CompletableFuture<T> answer, StreamObserver<T> responses) {
    ((ServerCallStreamObserver<T>) responses).setOnCancelHandler(() -> answer.cancel(false));
    CompletableFuture<T> _ =
        answer.whenComplete((response, failure) -> {
          if (answer.isCancelled()) {
            return; // the caller has cancelled
          }
          if (failure == null) {
            responses.onNext(response);
            responses.onCompleted();
          } else {
            responses.onError(Statuses.of(Errors.of(failure)));
          }
        });
  }
}
