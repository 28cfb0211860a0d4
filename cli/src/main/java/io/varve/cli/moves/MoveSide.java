package io.varve.cli.moves;

import com.google.common.base.Suppliers;
import io.grpc.MethodDescriptor;
import io.varve.cli.command.CommandException;
import io.varve.cli.text.Sizes;
import io.varve.client.LogNotFoundException;
import io.varve.client.VarveClient;
import io.varve.client.internal.api.InternalClient;
import io.varve.node.disk.NodeIdentity;
import io.varve.node.moves.ImageReader;
import io.varve.proto.features.Capability;
import io.varve.proto.v1.AdvanceMoveRequest;
import io.varve.proto.v1.ClusterServiceGrpc;
import io.varve.proto.v1.CreateGroupRequest;
import io.varve.proto.v1.DescribeMoveRequest;
import io.varve.proto.v1.DescribeMoveResponse;
import io.varve.proto.v1.DescribeRequest;
import io.varve.proto.v1.DescribeResponse;
import io.varve.proto.v1.Group;
import io.varve.proto.v1.GroupServiceGrpc;
import io.varve.proto.v1.ImageChunk;
import io.varve.proto.v1.ImageProgress;
import io.varve.proto.v1.ListGroupsRequest;
import io.varve.proto.v1.ListGroupsResponse;
import io.varve.proto.v1.ListLogsRequest;
import io.varve.proto.v1.LogInfo;
import io.varve.proto.v1.LogMove;
import io.varve.proto.v1.LogServiceGrpc;
import io.varve.proto.v1.MoveServiceGrpc;
import io.varve.proto.v1.MoveStep;
import io.varve.proto.v1.NodeReport;
import io.varve.proto.v1.ReadLogImageRequest;
import io.varve.proto.v1.ReadLogImageResponse;
import io.varve.proto.v1.WriteLogImageRequest;
import io.varve.sources.LogNames;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** One cluster's side of a log's move. Its methods block, and throw the client's exceptions. */
public final class MoveSide {
  /** Makes an idempotent call, with retries. */
  public interface Calls {
    <Q, R> CompletableFuture<R> call(MethodDescriptor<Q, R> method, Q request);
  }

  private final Calls calls;
  private final String log;
  private volatile @Nullable Throwable lastFailure;
  private final Supplier<DescribeResponse> cluster;

  public MoveSide(Calls calls, String log) {
    this.calls = calls;
    this.log = log;
    this.cluster =
        Suppliers.memoize(() ->
            call(ClusterServiceGrpc.getDescribeMethod(), DescribeRequest.getDefaultInstance()));
  }

  public static MoveSide of(VarveClient client, String log) {
    return new MoveSide(
        new Calls() {
          @Override
          public <Q, R> CompletableFuture<R> call(MethodDescriptor<Q, R> method, Q request) {
            return InternalClient.of(client).call(method, request);
          }
        },
        log);
  }

  String log() {
    return log;
  }

  String clusterId() {
    return NodeIdentity.uuid(cluster.get().getClusterId()).toString();
  }

  int formatLevel() {
    return cluster.get().getFormatLevel();
  }

  /**
   * Why the node that answered cannot take a log of this size, with its indexes and its copy in the
   * Raft log.
   */
  public Optional<String> lackOfSpace(long eventBytes) {
    NodeReport node = cluster.get().getNode();
    long free = Math.max(0, node.getDiskFreeBytes() - node.getDiskReservedBytes());
    long needed = 3 * eventBytes;
    return node.getDiskSizeBytes() > 0 && free < needed
        ? Optional.of(
            "the target has "
                + Sizes.text(free)
                + " of free disk space, but may need "
                + Sizes.text(needed))
        : Optional.empty();
  }

  public DescribeMoveResponse describe(boolean withContext) {
    return call(
        MoveServiceGrpc.getDescribeMoveMethod(),
        DescribeMoveRequest.newBuilder().setLog(log).setWithContext(withContext).build());
  }

  public LogMove state() {
    return describe(false).getMove();
  }

  /** The first listed log with a prefix. */
  Optional<LogInfo> firstLog(String prefix) {
    return call(
            LogServiceGrpc.getListLogsMethod(),
            ListLogsRequest.newBuilder().setPrefix(prefix).setLimit(1).build())
        .getLogsList()
        .stream()
        .findFirst();
  }

  LogInfo info() {
    return firstLog(log)
        .filter(found -> found.getName().equals(log))
        .orElseThrow(() -> new LogNotFoundException(LogNames.notFound(log)));
  }

  public static AdvanceMoveRequest.Builder step(MoveStep step, long number) {
    return AdvanceMoveRequest.newBuilder().setStep(step).setNumber(number);
  }

  public LogMove advance(AdvanceMoveRequest.Builder step) {
    return call(MoveServiceGrpc.getAdvanceMoveMethod(), step.setLog(log).build()).getMove();
  }

  /** The prefix groups that deliver a log of this name. */
  public List<Group> prefixGroups() {
    return groups().stream().filter(group -> !group.getName().getLogPrefix().isEmpty()).toList();
  }

  /** The log's own groups, and those of its prefixes. */
  List<Group> groups() {
    List<Group> groups = new ArrayList<>();
    String after = "";
    do {
      ListGroupsResponse page =
          call(
              GroupServiceGrpc.getListGroupsMethod(),
              ListGroupsRequest.newBuilder().setAfter(after).build());
      page.getGroupsList().stream()
          .filter(group ->
              group.getName().getLogPrefix().isEmpty()
                  ? log.equals(group.getName().getLog())
                  : log.startsWith(group.getName().getLogPrefix()))
          .forEach(groups::add);
      after = page.getNext();
    } while (!after.isEmpty());
    return groups;
  }

  void create(Group group) {
    var _ =
        call(
            GroupServiceGrpc.getCreateGroupMethod(),
            CreateGroupRequest.newBuilder().setGroup(group.toBuilder().clearId()).build());
  }

  CompletableFuture<ImageChunk> read(long number, ImageProgress from) {
    return start(
            MoveServiceGrpc.getReadLogImageMethod(),
            ReadLogImageRequest.newBuilder().setLog(log).setNumber(number).setFrom(from).build())
        .thenApply(ReadLogImageResponse::getChunk);
  }

  /**
   * Stores the rest of an arriving image, reading one chunk ahead.
   *
   * @param progress gets the number of events stored so far
   * @return the state with the complete image
   */
  public LogMove receive(
      LogMove arriving,
      Function<ImageProgress, CompletableFuture<ImageChunk>> image,
      boolean skipUnknownGroups,
      LongConsumer progress) {
    LogMove move = arriving;
    Optional<CompletableFuture<ImageChunk>> ahead = Optional.empty();
    while (!ImageReader.isComplete(move.getProgress())) {
      ImageChunk chunk = await(ahead.isPresent() ? ahead.get() : image.apply(move.getProgress()));
      var stored =
          start(
              MoveServiceGrpc.getWriteLogImageMethod(),
              WriteLogImageRequest.newBuilder()
                  .setLog(log)
                  .setNumber(move.getNumber())
                  .setChunk(chunk)
                  .setSkipUnknownGroups(skipUnknownGroups)
                  .build());
      ahead = Optional.of(chunk.getTo()).filter(next -> !ImageReader.isComplete(next)).map(image);
      move = await(stored).getMove();
      if (!move.getProgress().equals(chunk.getTo())) {
        // Another command has got further.
        ahead = Optional.empty();
      }
      progress.accept(move.getProgress().getEvents());
    }
    return move;
  }

  /** Whether an error came from this cluster. */
  boolean hasFailedWith(Throwable error) {
    return error.equals(lastFailure);
  }

  private <Q, R> CompletableFuture<R> start(MethodDescriptor<Q, R> method, Q request) {
    return calls
        .call(method, request)
        .whenComplete((response, failure) -> {
          if (failure != null) {
            lastFailure = failure instanceof CompletionException ? failure.getCause() : failure;
          }
        });
  }

  private <Q, R> R call(MethodDescriptor<Q, R> method, Q request) {
    return await(start(method, request));
  }

  static <R> R await(CompletableFuture<R> call) {
    try {
      return call.join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    }
  }

  /** Refuses this cluster as the target of a log that has used a capability, unless it has it. */
  public void requireLevel(Capability used) {
    if (!used.isIn(describe(true).getContext().getFormatLevel())) {
      throw CommandException.refused(
          "the log has had "
              + used.description()
              + ", so the target needs format level "
              + used.level()
              + ": upgrade all its nodes, then run 'varve cluster activate'");
    }
  }
}
