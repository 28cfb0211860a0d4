package io.varve.node.api;

import com.google.protobuf.Message;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.varve.node.groups.GroupManager;
import io.varve.node.groups.GroupRequests;
import io.varve.node.read.MessageSink;
import io.varve.node.routing.Leader;
import io.varve.node.wire.ErrorException;
import io.varve.proto.v1.AnswerDeliveriesRequest;
import io.varve.proto.v1.AnswerDeliveriesResponse;
import io.varve.proto.v1.ConsumeRequest;
import io.varve.proto.v1.ConsumeResponse;
import io.varve.proto.v1.FetchRequest;
import io.varve.proto.v1.FetchResponse;
import io.varve.proto.v1.GroupServiceGrpc;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The consumer RPCs, which never block. {@code RpcTable} has the handlers of the other group RPCs.
 */
final class GroupService extends GroupServiceGrpc.GroupServiceImplBase {

  private final GroupManager groups;
  private final GroupRequests requests;
  private final LeaderRouter leader;
  private final ForwardedConsumers forwarded;
  private final ConsumerWatch watch;

  GroupService(
      GroupManager groups,
      GroupRequests requests,
      LeaderRouter leader,
      ForwardedConsumers forwarded,
      ConsumerWatch watch) {
    this.groups = groups;
    this.requests = requests;
    this.leader = leader;
    this.forwarded = forwarded;
    this.watch = watch;
  }

  @Override
  public StreamObserver<ConsumeRequest> consume(StreamObserver<ConsumeResponse> responses) {
    ServerCallStreamObserver<ConsumeResponse> call =
        (ServerCallStreamObserver<ConsumeResponse>) responses;
    ConsumerSink<ConsumeResponse> sink = new ConsumerSink<>(call);
    Predicate<String> mayUse = CallContext.visibleLogs();
    Optional<Channel> elsewhere = route(sink);
    return new ConsumeServerCall(
        call,
        sink,
        requests,
        join ->
            elsewhere
                .map(channel -> forwarded.consume(channel, sink))
                .orElseGet(() -> groups.consume(join, mayUse, sink)));
  }

  @Override
  public void fetch(FetchRequest request, StreamObserver<FetchResponse> responses) {
    once(
        request,
        requests::check,
        GroupServiceGrpc.getFetchMethod(),
        responses,
        sink -> groups.fetch(request, CallContext.visibleLogs(), sink),
        all -> FetchResponse.newBuilder().addAllDeliveries(all.getDeliveriesList()).build());
  }

  @Override
  public void answerDeliveries(
      AnswerDeliveriesRequest request, StreamObserver<AnswerDeliveriesResponse> responses) {
    once(
        request,
        requests::check,
        GroupServiceGrpc.getAnswerDeliveriesMethod(),
        responses,
        sink -> groups.answer(request, CallContext.visibleLogs(), sink),
        all ->
            AnswerDeliveriesResponse.newBuilder()
                .addAllConfirmed(all.getConfirmedList())
                .addAllLate(all.getLateList())
                .build());
  }

  /** Serves a unary call by merging the messages that a Consume stream would receive. */
  private <Q extends Message, A> void once(
      Q request,
      Consumer<Q> validation,
      MethodDescriptor<Q, A> method,
      StreamObserver<A> responses,
      Consumer<MessageSink<ConsumeResponse>> here,
      Function<ConsumeResponse, A> response) {
    ConsumerSink<A> sink = new ConsumerSink<>((ServerCallStreamObserver<A>) responses);
    try {
      validation.accept(request);
    } catch (ErrorException refused) {
      sink.failed(refused.error());
      return;
    }
    route(sink)
        .ifPresentOrElse(
            channel -> forwarded.call(channel, method, request, sink),
            () -> here.accept(new GatheringSink<>(sink, response)));
  }

  /** Returns the channel on which to forward a call; empty if it stays here. */
  private Optional<Channel> route(ConsumerSink<?> call) {
    Optional<Leader> elsewhere = leader.elsewhere();
    watch.add(call, elsewhere);
    return elsewhere.map(leader::channelTo);
  }
}
