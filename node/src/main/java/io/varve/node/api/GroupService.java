package io.varve.node.api;

import com.google.protobuf.Message;
import io.grpc.Channel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.varve.node.groups.GroupRequests;
import io.varve.node.groups.Groups;
import io.varve.node.read.MessageSink;
import io.varve.node.wire.ErrorException;
import io.varve.proto.v1.AnswerDeliveriesRequest;
import io.varve.proto.v1.AnswerDeliveriesResponse;
import io.varve.proto.v1.ConsumeRequest;
import io.varve.proto.v1.ConsumeResponse;
import io.varve.proto.v1.CreateGroupRequest;
import io.varve.proto.v1.CreateGroupResponse;
import io.varve.proto.v1.DeleteGroupRequest;
import io.varve.proto.v1.DeleteGroupResponse;
import io.varve.proto.v1.DescribeGroupRequest;
import io.varve.proto.v1.DescribeGroupResponse;
import io.varve.proto.v1.FetchRequest;
import io.varve.proto.v1.FetchResponse;
import io.varve.proto.v1.GroupServiceGrpc;
import io.varve.proto.v1.GroupServiceGrpc.GroupServiceBlockingStub;
import io.varve.proto.v1.ListGroupsRequest;
import io.varve.proto.v1.ListGroupsResponse;
import io.varve.proto.v1.ResumeSourcesRequest;
import io.varve.proto.v1.ResumeSourcesResponse;
import io.varve.proto.v1.RewindGroupRequest;
import io.varve.proto.v1.RewindGroupResponse;
import io.varve.proto.v1.SkipEventsRequest;
import io.varve.proto.v1.SkipEventsResponse;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;

/** The calls of consumer groups. Those of consumers never block; the others are offloaded. */
final class GroupService extends GroupServiceGrpc.GroupServiceImplBase {
  private static final Set<String> OF_CONSUMERS = Set.of("Consume", "Fetch", "AnswerDeliveries");

  private final Groups groups;
  private final GroupRequests requests;
  private final ToLeader leader;
  private final ForwardedConsumers forwarded;

  GroupService(
      Groups groups, GroupRequests requests, ToLeader leader, ForwardedConsumers forwarded) {
    this.groups = groups;
    this.requests = requests;
    this.leader = leader;
    this.forwarded = forwarded;
  }

  /** Offloads the calls that block. */
  static ServerInterceptor offloading(Offload offload) {
    return new ServerInterceptor() {
      @Override
      public <Q, A> ServerCall.Listener<Q> interceptCall(
          ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        return OF_CONSUMERS.contains(call.getMethodDescriptor().getBareMethodName())
            ? next.startCall(call, headers)
            : offload.interceptCall(call, headers, next);
      }
    };
  }

  @Override
  public void createGroup(
      CreateGroupRequest request, StreamObserver<CreateGroupResponse> responses) {
    change(
        request, responses, mayUse -> groups.create(request), there -> there.createGroup(request));
  }

  @Override
  public void rewindGroup(
      RewindGroupRequest request, StreamObserver<RewindGroupResponse> responses) {
    change(
        request,
        responses,
        mayUse -> groups.rewind(request, mayUse),
        there -> there.rewindGroup(request));
  }

  @Override
  public void resumeSources(
      ResumeSourcesRequest request, StreamObserver<ResumeSourcesResponse> responses) {
    change(
        request,
        responses,
        mayUse -> groups.resume(request, mayUse),
        there -> there.resumeSources(request));
  }

  @Override
  public void skipEvents(SkipEventsRequest request, StreamObserver<SkipEventsResponse> responses) {
    change(
        request,
        responses,
        mayUse -> groups.skip(request, mayUse),
        there -> there.skipEvents(request));
  }

  @Override
  public void deleteGroup(
      DeleteGroupRequest request, StreamObserver<DeleteGroupResponse> responses) {
    change(
        request, responses, mayUse -> groups.delete(request), there -> there.deleteGroup(request));
  }

  @Override
  public void describeGroup(
      DescribeGroupRequest request, StreamObserver<DescribeGroupResponse> responses) {
    UnaryAnswers.answer(
        responses,
        () ->
            onLeader(
                request,
                mayUse -> groups.describe(request, mayUse),
                there -> there.describeGroup(request)));
  }

  @Override
  public void listGroups(ListGroupsRequest request, StreamObserver<ListGroupsResponse> responses) {
    UnaryAnswers.answer(
        responses,
        () -> {
          requests.check(request);
          return groups.list(request, VisibleLogs.ofToken());
        });
  }

  private <A> void change(
      Message request,
      StreamObserver<A> responses,
      Function<Predicate<String>, A> here,
      Function<GroupServiceBlockingStub, A> there) {
    UnaryAnswers.answer(
        responses,
        () -> {
          ClusterService.requireRight();
          return onLeader(request, here, there);
        });
  }

  private <A> A onLeader(
      Message request,
      Function<Predicate<String>, A> here,
      Function<GroupServiceBlockingStub, A> there) {
    requests.check(request);
    return leader.call(
        () -> here.apply(VisibleLogs.ofCall()),
        channel -> there.apply(GroupServiceGrpc.newBlockingStub(channel)));
  }

  @Override
  public StreamObserver<ConsumeRequest> consume(StreamObserver<ConsumeResponse> responses) {
    ServerCallStreamObserver<ConsumeResponse> call =
        (ServerCallStreamObserver<ConsumeResponse>) responses;
    ConsumerSink<ConsumeResponse> sink = new ConsumerSink<>(call);
    Predicate<String> mayUse = VisibleLogs.ofCall();
    Optional<Channel> elsewhere = leader.elsewhere();
    return new ConsumeCall(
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
        GroupServiceGrpc.getFetchMethod(),
        responses,
        sink -> groups.fetch(request, VisibleLogs.ofCall(), sink),
        all -> FetchResponse.newBuilder().addAllDeliveries(all.getDeliveriesList()).build());
  }

  @Override
  public void answerDeliveries(
      AnswerDeliveriesRequest request, StreamObserver<AnswerDeliveriesResponse> responses) {
    once(
        request,
        GroupServiceGrpc.getAnswerDeliveriesMethod(),
        responses,
        sink -> groups.answer(request, VisibleLogs.ofCall(), sink),
        all ->
            AnswerDeliveriesResponse.newBuilder()
                .addAllConfirmed(all.getConfirmedList())
                .addAllLate(all.getLateList())
                .build());
  }

  /** Serves a call whose one response is made of all that a consumer's stream would be told. */
  private <Q extends Message, A> void once(
      Q request,
      MethodDescriptor<Q, A> method,
      StreamObserver<A> responses,
      Consumer<MessageSink<ConsumeResponse>> here,
      Function<ConsumeResponse, A> response) {
    ConsumerSink<A> sink = new ConsumerSink<>((ServerCallStreamObserver<A>) responses);
    try {
      requests.check(request);
    } catch (ErrorException refused) {
      sink.failed(refused.error());
      return;
    }
    leader
        .elsewhere()
        .ifPresentOrElse(
            channel -> forwarded.call(channel, method, request, sink),
            () -> here.accept(new GatheringSink<>(sink, response)));
  }
}
