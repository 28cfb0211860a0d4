package io.varve.client.internal;

import io.varve.client.Delivery;
import io.varve.client.Group;
import io.varve.client.GroupSettings;
import io.varve.client.GroupStart;
import io.varve.client.GroupStatus;
import io.varve.client.GroupUpdate;
import io.varve.client.Groups;
import io.varve.client.internal.api.Answer;
import io.varve.client.internal.api.DeliveryStream;
import io.varve.client.internal.api.InternalGroups;
import io.varve.client.internal.groups.ConsumeCall;
import io.varve.client.internal.groups.GroupMessages;
import io.varve.client.internal.text.Names;
import io.varve.client.internal.transport.Nodes;
import io.varve.client.internal.transport.Route;
import io.varve.proto.v1.AnswerDeliveriesRequest;
import io.varve.proto.v1.CreateGroupRequest;
import io.varve.proto.v1.DeleteGroupRequest;
import io.varve.proto.v1.DescribeGroupRequest;
import io.varve.proto.v1.FetchRequest;
import io.varve.proto.v1.GroupName;
import io.varve.proto.v1.GroupServiceGrpc;
import io.varve.proto.v1.Join;
import io.varve.proto.v1.ListGroupsRequest;
import io.varve.proto.v1.ListGroupsResponse;
import io.varve.proto.v1.ResumeSourcesRequest;
import io.varve.proto.v1.RewindGroupRequest;
import io.varve.proto.v1.SkipEventsRequest;
import io.varve.proto.v1.SkipEventsResponse;
import io.varve.proto.v1.UpdateGroupRequest;
import io.varve.proto.v1.UpdateGroupResponse;
import io.varve.sources.LogNames;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Implements {@link Groups} with the group service's RPCs. */
final class DefaultGroups implements InternalGroups {
  /** A long wait is split into short polls, so that a lost node or caller is noticed soon. */
  private static final Duration LONGEST_POLL = Duration.ofSeconds(2);

  private final BlockingCalls calls;
  private final SharedResources shared;

  /** The log or log prefix; the group name is unset. */
  private final GroupName logs;

  DefaultGroups(BlockingCalls calls, GroupName logs) {
    this.calls = calls;
    this.shared = calls.shared();
    this.logs = logs;
  }

  @Override
  public Groups ofPrefix(String logPrefix) {
    if (logPrefix.isEmpty()) {
      throw new IllegalArgumentException("the log prefix must not be empty");
    }
    return new DefaultGroups(
        calls.ofPrefix(), GroupName.newBuilder().setLogPrefix(logPrefix).build());
  }

  @Override
  public Groups inLog(String log) {
    if (logs.getLogPrefix().isEmpty()) {
      throw new IllegalStateException("inLog requires a log prefix: use client.log(name).groups()");
    }
    return new DefaultGroups(calls.ofLog(log), logs.toBuilder().setLog(log).build());
  }

  private GroupName named(String name) {
    return logs.toBuilder().setName(name).build();
  }

  private boolean isAboutOneLog() {
    return logs.getLogPrefix().isEmpty() || !logs.getLog().isEmpty();
  }

  @Override
  public boolean create(String name, GroupSettings settings, GroupStart start) {
    return create(name, settings, start, false);
  }

  @Override
  public boolean createOrUpdate(String name, GroupSettings settings, GroupStart start) {
    return create(name, settings, start, true);
  }

  private boolean create(String name, GroupSettings settings, GroupStart start, boolean update) {
    return calls
        .call(
            GroupServiceGrpc.getCreateGroupMethod(),
            CreateGroupRequest.newBuilder()
                .setGroup(GroupMessages.group(named(name), settings))
                .setStart(GroupMessages.start(start))
                .setUpdate(update)
                .build())
        .getCreated();
  }

  @Override
  public GroupUpdate.Result update(String name, GroupUpdate changes) {
    UpdateGroupResponse response =
        calls.call(
            GroupServiceGrpc.getUpdateGroupMethod(),
            UpdateGroupRequest.newBuilder()
                .setGroup(GroupMessages.changes(named(name), changes))
                .build());
    return new GroupUpdate.Result(
        GroupMessages.group(response.getPrevious()).settings(),
        GroupMessages.group(response.getGroup()).settings(),
        response.getFilterAppliesAfterMap());
  }

  @Override
  public List<Group> list() {
    if (logs.getLogPrefix().isEmpty()) {
      return list(LogNames.decode(logs.getLog()));
    }
    return list(logs.getLog()).stream()
        .filter(group -> group.isPrefix() && group.logs().equals(logs.getLogPrefix()))
        .toList();
  }

  @Override
  public List<Group> listAll() {
    return list("");
  }

  private List<Group> list(String ofLog) {
    List<Group> groups = new ArrayList<>();
    String after = "";
    do {
      ListGroupsResponse page =
          calls.call(
              GroupServiceGrpc.getListGroupsMethod(),
              ListGroupsRequest.newBuilder().setOfLog(ofLog).setAfter(after).build());
      page.getGroupsList().forEach(group -> groups.add(GroupMessages.group(group)));
      after = page.getNext();
    } while (!after.isEmpty());
    return List.copyOf(groups);
  }

  @Override
  public GroupStatus describe(String name, int parkedOffset) {
    return GroupMessages.status(
        calls.call(
            GroupServiceGrpc.getDescribeGroupMethod(),
            DescribeGroupRequest.newBuilder()
                .setGroup(named(name))
                .setParkedOffset(parkedOffset)
                .build()),
        isAboutOneLog());
  }

  @Override
  public void rewind(String name, GroupStart start) {
    var _ =
        calls.call(
            GroupServiceGrpc.getRewindGroupMethod(),
            RewindGroupRequest.newBuilder()
                .setGroup(named(name))
                .setStart(GroupMessages.start(start))
                .build());
  }

  @Override
  public long resume(String name, String source) {
    return resume(
        ResumeSourcesRequest.newBuilder()
            .setGroup(named(name))
            .setSource(Names.require(source, "source")));
  }

  @Override
  public long resumeAll(String name) {
    return resume(ResumeSourcesRequest.newBuilder().setGroup(named(name)));
  }

  private long resume(ResumeSourcesRequest.Builder request) {
    return calls.call(GroupServiceGrpc.getResumeSourcesMethod(), request.build()).getResumed();
  }

  @Override
  public OptionalLong skipUpTo(String name, String source, long upToVersion) {
    SkipEventsResponse response =
        calls.call(
            GroupServiceGrpc.getSkipEventsMethod(),
            SkipEventsRequest.newBuilder()
                .setGroup(named(name))
                .setSource(Names.require(source, "source"))
                .setUpToVersion(upToVersion)
                .build());
    return response.getSkipped()
        ? OptionalLong.of(response.getUpToVersion())
        : OptionalLong.empty();
  }

  @Override
  public boolean delete(String name) {
    return calls
        .call(
            GroupServiceGrpc.getDeleteGroupMethod(),
            DeleteGroupRequest.newBuilder().setGroup(named(name)).build())
        .getDeleted();
  }

  @Override
  public DeliveryStream join(String name, String consumer, int batchEvents) {
    return consume(joining(name, consumer, batchEvents));
  }

  @Override
  public DeliveryStream joinResumable(
      String name, String consumer, int batchEvents, List<Delivery> claims) {
    Join.Builder join = joining(name, consumer, batchEvents).toBuilder().setResumable(true);
    claims.forEach(delivery -> join.addClaims(GroupMessages.claim(delivery)));
    return consume(join.build());
  }

  private DeliveryStream consume(Join join) {
    Route route = calls.route().get();
    Nodes nodes = route.known().orElseGet(() -> calls.waiter().await(route::lookUp));
    return ConsumeCall.begin(route, nodes, shared.transport.networkExecutor(), shared.open, join);
  }

  private Join joining(String name, String consumer, int batchEvents) {
    return Join.newBuilder()
        .setGroup(named(name))
        .setConsumer(consumer)
        .setBatchEvents(batchEvents)
        .setKnowsFieldErasures(true)
        .build();
  }

  @Override
  public CompletableFuture<List<Delivery>> fetchAsync(
      String name, String consumer, int limit, int batchEvents, Duration wait) {
    CompletableFuture<List<Delivery>> result = new CompletableFuture<>();
    poll(
        FetchRequest.newBuilder()
            .setJoin(joining(name, consumer, batchEvents))
            .setLimit(limit)
            .build(),
        System.nanoTime() + wait.toNanos(),
        result);
    return result;
  }

  private void poll(
      FetchRequest request, long untilNanos, CompletableFuture<List<Delivery>> result) {
    Supplier<FetchRequest> now =
        () ->
            request.toBuilder()
                .setWait(
                    GroupMessages.duration(
                        Duration.ofNanos(
                            Math.max(
                                0,
                                Math.min(untilNanos - System.nanoTime(), LONGEST_POLL.toNanos())))))
                .build();
    // Each attempt gets a third of the deadline, which must cover one poll.
    Duration deadline = shared.settings.deadline().plus(LONGEST_POLL.multipliedBy(3));
    var _ =
        calls
            .unary()
            .call(
                GroupServiceGrpc.getFetchMethod(),
                now,
                response -> GroupMessages.deliveries(response.getDeliveriesList()),
                true,
                deadline)
            .whenComplete((deliveries, failure) -> {
              if (failure != null) {
                result.completeExceptionally(failure);
              } else if (deliveries.isEmpty()
                  && !result.isDone()
                  && untilNanos - System.nanoTime() > 0) {
                poll(request, untilNanos, result);
              } else if (!result.complete(deliveries) && !deliveries.isEmpty()) {
                // The caller is gone. If handing back fails too, the deliveries time out.
                var unusedReceipt =
                    answerAsync(
                        request.getJoin().getGroup().getName(),
                        deliveries.stream().map(one -> Answer.handBack(one.number(), 0)).toList());
              }
            });
  }

  @Override
  public CompletableFuture<Answer.Receipt> answerAsync(String name, List<Answer> answers) {
    AnswerDeliveriesRequest request =
        AnswerDeliveriesRequest.newBuilder()
            .setGroup(named(name))
            .addAllAnswers(answers.stream().map(GroupMessages::answer).toList())
            .build();
    return calls
        .unary()
        .call(
            GroupServiceGrpc.getAnswerDeliveriesMethod(),
            () -> request,
            response -> new Answer.Receipt(response.getConfirmedList(), response.getLateList()),
            true,
            shared.settings.deadline());
  }
}
