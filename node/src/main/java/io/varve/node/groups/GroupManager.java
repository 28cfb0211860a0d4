package io.varve.node.groups;

import io.grpc.Status;
import io.varve.metrics.Metrics;
import io.varve.node.leader.LeaderContext;
import io.varve.node.read.MessageSink;
import io.varve.node.records.SystemRecords;
import io.varve.node.scheduling.Time;
import io.varve.node.security.VisibleLogs;
import io.varve.node.wire.ErrorException;
import io.varve.node.wire.Errors;
import io.varve.proto.replicated.v1.ImageGroup;
import io.varve.proto.v1.AnswerDeliveriesRequest;
import io.varve.proto.v1.ConsumeRequest;
import io.varve.proto.v1.ConsumeResponse;
import io.varve.proto.v1.CreateGroupRequest;
import io.varve.proto.v1.CreateGroupResponse;
import io.varve.proto.v1.DeleteGroupRequest;
import io.varve.proto.v1.DeleteGroupResponse;
import io.varve.proto.v1.DescribeGroupRequest;
import io.varve.proto.v1.DescribeGroupResponse;
import io.varve.proto.v1.EraseFieldsRequest;
import io.varve.proto.v1.EraseFieldsResponse;
import io.varve.proto.v1.EraseRequest;
import io.varve.proto.v1.EraseResponse;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.FetchRequest;
import io.varve.proto.v1.Group;
import io.varve.proto.v1.GroupConsumer;
import io.varve.proto.v1.Join;
import io.varve.proto.v1.ListGroupsRequest;
import io.varve.proto.v1.ListGroupsResponse;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.ResumeSourcesRequest;
import io.varve.proto.v1.ResumeSourcesResponse;
import io.varve.proto.v1.RewindGroupRequest;
import io.varve.proto.v1.RewindGroupResponse;
import io.varve.proto.v1.SkipEventsRequest;
import io.varve.proto.v1.SkipEventsResponse;
import io.varve.proto.v1.UpdateGroupRequest;
import io.varve.proto.v1.UpdateGroupResponse;
import io.varve.sources.LogNames;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * The API's entry point to consumer groups. Requests must already be {@linkplain GroupRequests
 * validated}. On a non-leader, all calls except {@link #list} fail as unavailable.
 *
 * <p>Thread-safe. Methods that return a response block. A {@code mayUse} parameter restricts a call
 * to the logs it accepts.
 */
public final class GroupManager implements AutoCloseable {
  private static final Duration COUNTING = Duration.ofSeconds(2);
  private static final int MAX_LISTED = 1_000;

  /** The leader's end of a consumer's call. Its methods do not block. */
  public interface Call {
    /**
     * Handles the call's next message; the first must be a join.
     *
     * @param taken run when the leader is ready for another
     */
    void onRequest(ConsumeRequest request, Runnable taken);

    /** Signals that the consumer has finished sending. */
    void leave();
  }

  private final LeaderContext leader;
  private final Coordinator coordinator;
  private final GroupChanges changes;
  private final GroupMoves moves;
  private final GroupThread thread;
  private final BacklogMetrics survey;

  private GroupManager(LeaderContext leader, Time time, Metrics metrics) {
    this.leader = leader;
    this.coordinator =
        new Coordinator(
            leader, Time.SYSTEM, 2 * Coordinator.LONGEST_REST_NANOS, GroupCounters.in(metrics));
    this.changes = new GroupChanges(leader, coordinator);
    this.moves = new GroupMoves(coordinator, changes);
    this.thread = new GroupThread(leader, coordinator);
    this.survey = new BacklogMetrics(leader, time, metrics);
  }

  /** Starts the coordinator thread and the metrics job. */
  public static GroupManager start(LeaderContext leader, Time time, Metrics metrics) {
    GroupManager groups = new GroupManager(leader, time, metrics);
    groups.thread.start();
    groups.survey.start();
    return groups;
  }

  /** Signals that an entry was applied. Never blocks. */
  public void headMoved() {
    thread.wake();
  }

  // ---- consumers ----

  /** Opens a consumer stream. */
  public Call consume(Join join, Predicate<String> mayUse, MessageSink<ConsumeResponse> sink) {
    return open(new ConsumerSession(join, mayUse, OptionalLong.empty(), sink), sink);
  }

  /** Sends one message, with deliveries or none, and completes. Does not block. */
  public void fetch(
      FetchRequest request, Predicate<String> mayUse, MessageSink<ConsumeResponse> sink) {
    long until = Time.SYSTEM.nanoTime() + GroupRequests.nanos(request.getWait());
    open(new ConsumerSession(request.getJoin(), mayUse, OptionalLong.of(until), sink), sink)
        .onRequest(
            ConsumeRequest.newBuilder()
                .setJoin(request.getJoin())
                .setCredit(Math.max(1, request.getLimit()))
                .build(),
            () -> {});
  }

  /**
   * Handles the answers, sends their results in one or more messages, and completes. Does not
   * block.
   */
  public void answer(
      AnswerDeliveriesRequest request,
      Predicate<String> mayUse,
      MessageSink<ConsumeResponse> sink) {
    Join join = Join.newBuilder().setGroup(request.getGroup()).build();
    Call call = consume(join, mayUse, sink);
    call.onRequest(
        ConsumeRequest.newBuilder().setJoin(join).addAllAnswers(request.getAnswersList()).build(),
        () -> {});
    call.leave();
  }

  private Call open(ConsumerSession worker, MessageSink<ConsumeResponse> sink) {
    sink.onReady(thread::wake);
    sink.onCancel(() -> thread.submit(() -> coordinator.lose(worker), error -> {}));
    return new Call() {
      @Override
      public void onRequest(ConsumeRequest request, Runnable taken) {
        thread.submit(
            () -> {
              coordinator.onRequest(worker, request);
              taken.run();
            },
            worker::fail);
      }

      @Override
      public void leave() {
        thread.submit(() -> coordinator.leave(worker), worker::fail);
      }
    };
  }

  // ---- operators ----

  public CreateGroupResponse create(CreateGroupRequest request) {
    return await(() -> changes.create(request));
  }

  public UpdateGroupResponse update(UpdateGroupRequest request) {
    return await(() -> changes.update(request.getGroup()));
  }

  public RewindGroupResponse rewind(RewindGroupRequest request, Predicate<String> mayUse) {
    return await(
        () -> changes.rewind(GroupTarget.of(request.getGroup(), mayUse), request.getStart()));
  }

  public ResumeSourcesResponse resume(ResumeSourcesRequest request, Predicate<String> mayUse) {
    Optional<String> source = Optional.of(request.getSource()).filter(any -> request.hasSource());
    return await(() -> changes.resume(GroupTarget.of(request.getGroup(), mayUse), source));
  }

  public SkipEventsResponse skip(SkipEventsRequest request, Predicate<String> mayUse) {
    return await(() ->
        changes.skip(
            GroupTarget.of(request.getGroup(), mayUse),
            request.getSource(),
            request.getUpToVersion()));
  }

  public DeleteGroupResponse delete(DeleteGroupRequest request) {
    return await(() -> changes.delete(GroupKey.of(request.getGroup())));
  }

  /** Adds the groups in which an erasure's notices wait to its response. */
  public EraseResponse withBlockedGroups(EraseRequest request, EraseResponse response) {
    return request.getDryRun()
        ? response
        : response.toBuilder()
            .addAllBlockedGroups(
                GroupRecords.of(leader.logs()).stream()
                    .flatMap(records -> BlockedNotices.groups(records, request))
                    .limit(MAX_LISTED)
                    .toList())
            .build();
  }

  /** Like {@link #withBlockedGroups(EraseRequest, EraseResponse)}, for fields. */
  public EraseFieldsResponse withBlockedGroups(
      EraseFieldsRequest request, EraseFieldsResponse response) {
    EraseRequest changed =
        EraseRequest.newBuilder()
            .setLog(request.getLog())
            .setDryRun(request.getDryRun())
            .addAllPositions(response.getPositionsList())
            .build();
    return response.toBuilder()
        .setSummary(withBlockedGroups(changed, response.getSummary()))
        .build();
  }

  /** See {@link GroupMoves#freeze}. */
  public boolean freeze(String log, boolean drain) {
    return await(() -> moves.freeze(log, drain));
  }

  /** See {@link GroupMoves#arrive}. */
  public List<NewEvent> arrive(String log, ImageGroup image, boolean skipUnknown) {
    return await(() -> moves.arrive(log, image, skipUnknown));
  }

  /** Removes all group state of a log whose rows were deleted. */
  public void forget(String log) {
    var _ =
        await(() -> {
          changes.forget(log);
          return log;
        });
  }

  public DescribeGroupResponse describe(DescribeGroupRequest request, VisibleLogs mayUse) {
    GroupTarget reach = GroupTarget.of(request.getGroup(), mayUse);
    leader.requireLead();

    GroupRecords records = GroupRecords.of(leader.logs()).orElseThrow(reach.key()::notFound);
    Group group = records.find(reach.key()).orElseThrow(reach.key()::notFound);
    if (reach.only().isPresent() && records.log(reach.only().get()).isEmpty()) {
      throw new ErrorException(Errors.noLog(reach.only().get()));
    }
    boolean seesAll =
        !reach.key().isPrefix() || (reach.only().isEmpty() && mayUse.covers(reach.key().logs()));
    List<String> logs = seesAll ? List.of() : records.logs(reach).toList();
    return Backlog.of(records, group, reach, request.getParkedOffset(), COUNTING)
        .addAllConsumers(
            consumers(reach, worker -> seesAll || logs.stream().anyMatch(worker::includes)))
        .build();
  }

  private List<GroupConsumer> consumers(GroupTarget reach, Predicate<GroupTarget> visible) {
    return await(() ->
            coordinator
                .ifRunning(reach.key())
                .map(group -> group.openPerConsumer(reach))
                .orElse(Map.of()))
        .entrySet()
        .stream()
        .filter(open -> visible.test(open.getKey().reach))
        .map(open ->
            GroupConsumer.newBuilder()
                .setName(open.getKey().name)
                .setOpen(open.getValue().intValue())
                .build())
        .sorted(Comparator.comparing(GroupConsumer::getName))
        .limit(MAX_LISTED)
        .toList();
  }

  /**
   * Lists groups; works on any node.
   *
   * @param visible the log names and prefixes visible to the caller
   */
  public ListGroupsResponse list(ListGroupsRequest request, List<String> visible) {
    leader.catchUp();
    ListGroupsResponse.Builder response = ListGroupsResponse.newBuilder();
    Optional<GroupRecords> records = GroupRecords.of(leader.logs());
    // The page token must be a visible group's key: any other would leak another tenant's names.
    for (Optional<String> after = Optional.of(request.getAfter());
        records.isPresent() && after.isPresent(); ) {
      SystemRecords.Page<Group> page = records.get().page(after.get());
      for (Group group : page.records()) {
        GroupKey key = GroupKey.of(group.getName());
        if ((request.getOfLog().isEmpty() || key.covers(request.getOfLog()))
            && isVisible(key, visible)
            && (key.isPrefix() || records.get().log(key.logs()).isPresent())) {
          response.addGroups(group).setNext(key.stored());
        }
      }
      after = page.lastKey();
      if (after.isPresent() && response.getGroupsCount() > 0) {
        return response.build();
      }
    }
    return response.clearNext().build();
  }

  private static boolean isVisible(GroupKey key, List<String> visible) {
    return key.isPrefix()
        ? LogNames.overlap(visible, key.logs())
        : LogNames.include(visible, key.logs());
  }

  private <T> T await(Supplier<T> work) {
    CompletableFuture<T> done = new CompletableFuture<>();
    thread.submit(
        () -> done.complete(work.get()),
        error ->
            done.completeExceptionally(
                error.getCode() == ErrorCode.ERROR_CODE_UNAVAILABLE
                    ? Status.UNAVAILABLE.withDescription(error.getMessage()).asRuntimeException()
                    : new ErrorException(error)));
    try {
      // No timeout needed: each step of the group thread has a deadline.
      return done.join();
    } catch (CompletionException e) {
      throw (RuntimeException) e.getCause();
    }
  }

  /** Ends all calls as unavailable. */
  @Override
  public void close() {
    thread.close();
    survey.close();
  }
}
