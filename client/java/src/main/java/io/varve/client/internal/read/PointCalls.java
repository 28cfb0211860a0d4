package io.varve.client.internal.read;

import com.google.protobuf.ByteString;
import io.varve.client.AppendId;
import io.varve.client.AppendLookup;
import io.varve.client.ChainHash;
import io.varve.client.ClusterDescription;
import io.varve.client.EventsPage;
import io.varve.client.Head;
import io.varve.client.InternalException;
import io.varve.client.LatestOptions;
import io.varve.client.LatestPage;
import io.varve.client.ListSharesOptions;
import io.varve.client.ListSourcesOptions;
import io.varve.client.OriginProgress;
import io.varve.client.PendingTimer;
import io.varve.client.ReadConsistency;
import io.varve.client.ReadOptions;
import io.varve.client.Share;
import io.varve.client.ShareCheck;
import io.varve.client.SourceState;
import io.varve.client.SourcesPage;
import io.varve.client.internal.api.ListTimersOptions;
import io.varve.client.internal.api.NodeReport;
import io.varve.client.internal.api.OriginCut;
import io.varve.client.internal.api.SharesPage;
import io.varve.client.internal.api.TimersPage;
import io.varve.client.internal.text.Names;
import io.varve.client.internal.transport.Convert;
import io.varve.client.internal.transport.LogState;
import io.varve.client.internal.transport.Nodes;
import io.varve.client.internal.transport.ShareMessages;
import io.varve.client.internal.transport.Unary;
import io.varve.client.internal.transport.Uuids;
import io.varve.proto.v1.CheckRevocationResponse;
import io.varve.proto.v1.CheckShareRequest;
import io.varve.proto.v1.ClusterServiceGrpc;
import io.varve.proto.v1.DescribeRequest;
import io.varve.proto.v1.DescribeResponse;
import io.varve.proto.v1.GetAppendRequest;
import io.varve.proto.v1.GetChainHashRequest;
import io.varve.proto.v1.GetHeadRequest;
import io.varve.proto.v1.GetHeadResponse;
import io.varve.proto.v1.GetOriginRequest;
import io.varve.proto.v1.GetOriginResponse;
import io.varve.proto.v1.GetPositionRequest;
import io.varve.proto.v1.GetSourceRequest;
import io.varve.proto.v1.GetSourceResponse;
import io.varve.proto.v1.ListSharesRequest;
import io.varve.proto.v1.ListSourcesRequest;
import io.varve.proto.v1.ListSourcesResponse;
import io.varve.proto.v1.ListTimersRequest;
import io.varve.proto.v1.ListTimersResponse;
import io.varve.proto.v1.LogServiceGrpc;
import io.varve.proto.v1.ReadLatestRequest;
import io.varve.proto.v1.ReadLatestResponse;
import io.varve.proto.v1.SmallRead;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The unary read RPCs, converted to the client's types. Responses update {@link LogState}.
 * Thread-safe.
 */
public final class PointCalls {

  private final Unary unary;
  private final ReadBatches batches;
  private final LogState log;
  private final Duration deadline;

  /** Uses {@code deadline} for calls whose options set none. */
  public PointCalls(Unary unary, ReadBatches batches, LogState log, Duration deadline) {
    this.batches = batches;
    this.unary = unary;
    this.log = log;
    this.deadline = deadline;
  }

  /** Looks up the outcome of an append. */
  public CompletableFuture<AppendLookup> append(AppendId appendId) {
    Objects.requireNonNull(appendId, "appendId");
    return unary.call(
        LogServiceGrpc.getGetAppendMethod(),
        () ->
            GetAppendRequest.newBuilder()
                .setLog(log.name())
                .setLogIdentity(log.identity())
                .setAppendId(
                    io.varve.proto.v1.AppendId.newBuilder()
                        .setId(Uuids.toBytes(appendId.id()))
                        .setKnownPosition(appendId.knownPosition()))
                .build(),
        response -> {
          // A restored log also reports appends made under its previous identity.
          if (!response.hasAppended() || !log.isAnother(response.getLogIdentity())) {
            log.learn(response.getLogIdentity(), response.getHead());
          }
          return new AppendLookup(
              response.getHead(),
              response.hasAppended()
                  ? Optional.of(Convert.appended(response.getAppended()))
                  : Optional.empty());
        },
        true,
        deadline);
  }

  public CompletableFuture<Head> head(ReadConsistency consistency) {
    return unary.call(
        LogServiceGrpc.getGetHeadMethod(),
        () ->
            GetHeadRequest.newBuilder()
                .setLog(log.name())
                .setLogIdentity(log.identity())
                .setConsistency(Convert.consistency(consistency))
                .build(),
        this::head,
        !consistency.answersLocally(),
        deadline);
  }

  private Head head(GetHeadResponse response) {
    log.learn(response.getLogIdentity(), response.getHead());
    return new Head(
        response.getHead(),
        response.hasRecorded()
            ? Optional.of(Convert.instant(response.getRecorded()))
            : Optional.empty(),
        Uuids.fromBytes(response.getLogIdentity())
            .orElseThrow(
                () -> new InternalException("the node's response has no log identity", null)),
        response.getNewestExpired());
  }

  /** Reads a source's version and last position. */
  public CompletableFuture<SourceState> source(String source, ReadConsistency consistency) {
    Names.require(source, "source");
    Objects.requireNonNull(consistency, "consistency");
    Supplier<GetSourceRequest> request =
        () ->
            GetSourceRequest.newBuilder()
                .setLog(log.name())
                .setLogIdentity(log.identity())
                .setSource(source)
                .setConsistency(Convert.consistency(consistency))
                .build();
    Function<GetSourceResponse, SourceState> convert =
        response -> {
          log.learn(response.getLogIdentity(), response.getHead());
          return new SourceState(
              source,
              response.getVersion(),
              response.getLastPosition(),
              response.getHead(),
              response.getExpiredUpToVersion());
        };
    return batches.read(
        unary.route(),
        SmallRead.newBuilder().setSource(request.get()).build(),
        consistency,
        deadline,
        answer -> convert.apply(answer.envelope().getSource()),
        left ->
            unary.call(
                LogServiceGrpc.getGetSourceMethod(),
                request,
                convert,
                !consistency.answersLocally(),
                left));
  }

  /**
   * Reads a small page of events in a batch.
   *
   * @param streamed the fallback, a streaming read with the given timeout
   */
  CompletableFuture<EventsPage> events(
      ReadOptions options,
      Duration time,
      Function<Duration, CompletableFuture<EventsPage>> streamed) {
    return batches.read(
        unary.route(),
        SmallRead.newBuilder().setEvents(ReadCall.whole(log, options)).build(),
        options.consistency(),
        time,
        answer -> {
          ReadMessage page = answer.page().orElseThrow();
          ReadCall.checkOrder(options, ReadCall.NONE, page.events());
          log.learn(page.envelope().getLogIdentity(), page.envelope().getHead());
          return CollectedRead.page(options, page.events(), page.envelope().getHead());
        },
        streamed);
  }

  /** A page of the newest events of a source's keys. */
  public CompletableFuture<LatestPage> latest(LatestOptions options) {
    Objects.requireNonNull(options, "options");
    return unary.call(
        LogServiceGrpc.getReadLatestMethod(),
        () ->
            ReadLatestRequest.newBuilder()
                .setLog(log.name())
                .setLogIdentity(log.identity())
                .setSource(options.source())
                .setSourcePrefix(options.sourcePrefix())
                .setAfterSource(options.afterSource())
                .setKeyPrefix(options.keyPrefix())
                .setAfterKey(options.afterKey())
                .setLimit(options.pageSize())
                .setAsOf(options.asOf())
                .setConsistency(Convert.consistency(options.consistency()))
                .build(),
        response -> page(options, response),
        !options.consistency().answersLocally() && options.asOf() == 0,
        options.deadline().orElse(deadline));
  }

  private LatestPage page(LatestOptions asked, ReadLatestResponse response) {
    log.learn(response.getLogIdentity(), response.getAsOf());
    return new LatestPage(
        response.getEventsList().stream().map(Convert::event).toList(),
        response.getAsOf(),
        response.getMore()
            ? Optional.of(
                new LatestOptions(
                    asked.source(),
                    asked.keyPrefix(),
                    response.getLastKey(),
                    response.getAsOf(),
                    asked.pageSize(),
                    asked.consistency(),
                    asked.deadline(),
                    asked.sourcePrefix(),
                    response.getLastSource()))
            : Optional.empty());
  }

  /** A page of sources. */
  public CompletableFuture<SourcesPage> sources(ListSourcesOptions options) {
    Objects.requireNonNull(options, "options");
    return unary.call(
        LogServiceGrpc.getListSourcesMethod(),
        () ->
            ListSourcesRequest.newBuilder()
                .setLog(log.name())
                .setLogIdentity(log.identity())
                .setPrefix(options.prefix())
                .setExpiredFrom(options.expiredFrom())
                .setAfterSource(options.afterSource())
                .setLimit(options.pageSize())
                .setConsistency(Convert.consistency(options.consistency()))
                .build(),
        response -> page(options, response),
        !options.consistency().answersLocally(),
        options.deadline().orElse(deadline));
  }

  private SourcesPage page(ListSourcesOptions asked, ListSourcesResponse response) {
    long head = response.getHead();
    log.learn(response.getLogIdentity(), head);
    List<SourceState> sources =
        response.getSourcesList().stream()
            .map(source ->
                new SourceState(
                    source.getSource(),
                    source.getVersion(),
                    source.getLastPosition(),
                    head,
                    source.getExpiredUpToVersion()))
            .toList();
    if (!response.getMore() || sources.isEmpty()) {
      return new SourcesPage(sources, head, Optional.empty());
    }
    return new SourcesPage(
        sources,
        head,
        Optional.of(
            new ListSourcesOptions(
                asked.prefix(),
                sources.get(sources.size() - 1).source(),
                asked.pageSize(),
                ReadConsistency.atLeast(head), // no page is older than the one before
                asked.deadline(),
                asked.expiredFrom())));
  }

  /** A page of pending timers. */
  public CompletableFuture<TimersPage> timers(ListTimersOptions options) {
    return unary.call(
        LogServiceGrpc.getListTimersMethod(),
        () ->
            ListTimersRequest.newBuilder()
                .setLog(log.name())
                .setLogIdentity(log.identity())
                .setSource(options.source())
                .setAfterDue(Convert.timestamp(options.afterDue()))
                .setAfterPosition(options.afterPosition())
                .setLimit(options.pageSize())
                .build(),
        response -> page(options, response),
        true,
        deadline);
  }

  private TimersPage page(ListTimersOptions asked, ListTimersResponse response) {
    log.learn(response.getLogIdentity(), response.getHead());
    List<PendingTimer> timers =
        response.getTimersList().stream()
            .map(one ->
                new PendingTimer(
                    one.getName(),
                    Convert.instant(one.getDue()),
                    one.getPosition(),
                    Convert.newEvent(one.getEvent())))
            .toList();
    Optional<PendingTimer> last =
        response.getMore() ? Optional.of(timers.get(timers.size() - 1)) : Optional.empty();
    return new TimersPage(
        timers,
        response.getHead(),
        last.map(one ->
            new ListTimersOptions(asked.source(), one.due(), one.position(), asked.pageSize())),
        response.getPaused());
  }

  /** A page of shares. */
  public CompletableFuture<SharesPage> shares(ListSharesOptions options) {
    ListSharesRequest request = ShareMessages.request(options);
    return unary.call(
        LogServiceGrpc.getListSharesMethod(),
        () -> request.toBuilder().setLog(log.name()).setLogIdentity(log.identity()).build(),
        response -> {
          log.learn(response.getLogIdentity(), response.getHead());
          return ShareMessages.page(options, response);
        },
        !options.consistency().answersLocally(),
        deadline);
  }

  /** What a caller's shares allow. */
  public CompletableFuture<ShareCheck> checkShare(List<Share.Holder> caller, String source) {
    CheckShareRequest request = ShareMessages.request(caller, source);
    return unary.call(
        LogServiceGrpc.getCheckShareMethod(),
        () -> request.toBuilder().setLog(log.name()).setLogIdentity(log.identity()).build(),
        response -> {
          log.learn(response.getLogIdentity(), response.getHead());
          return ShareMessages.check(response);
        },
        true,
        deadline);
  }

  /** Whether a caller is revoked in a cluster. */
  public CompletableFuture<Boolean> isRevoked(List<Share.Holder> caller, Nodes cluster) {
    return unary
        .on(cluster)
        .call(
            LogServiceGrpc.getCheckRevocationMethod(),
            () -> ShareMessages.revocationRequest(caller),
            CheckRevocationResponse::getRevoked,
            true,
            deadline);
  }

  /** The newest position recorded at or before a time. */
  public CompletableFuture<Long> positionAt(Instant recorded, ReadConsistency consistency) {
    Objects.requireNonNull(recorded, "recorded");
    Objects.requireNonNull(consistency, "consistency");
    return unary.call(
        LogServiceGrpc.getGetPositionMethod(),
        () ->
            GetPositionRequest.newBuilder()
                .setLog(log.name())
                .setLogIdentity(log.identity())
                .setRecorded(Convert.timestamp(recorded))
                .setConsistency(Convert.consistency(consistency))
                .build(),
        response -> {
          log.learn(response.getLogIdentity(), response.getHead());
          return response.getPosition();
        },
        !consistency.answersLocally(),
        deadline);
  }

  /** Reads a buffer's last committed sequence number. */
  public CompletableFuture<OriginProgress> origin(
      String clientId, String bufferId, ReadConsistency consistency) {
    return origin(
        clientId,
        bufferId,
        consistency,
        ByteString.EMPTY,
        response ->
            new OriginProgress(
                response.getLastSequence(), response.getHead(), response.getLostEvents()));
  }

  /** Reads the sequence number after which a restore has cut a buffer's events. */
  public CompletableFuture<Optional<OriginCut>> originCut(
      String clientId, String bufferId, UUID formerLog) {
    return origin(
        clientId,
        bufferId,
        ReadConsistency.linearizable(),
        Uuids.toBytes(Objects.requireNonNull(formerLog, "formerLog")),
        response ->
            response.hasCutAfter()
                ? Optional.of(
                    new OriginCut(
                        response.getCutAfter(),
                        response.getCutPosition(),
                        response.getCutVoidsList()))
                : Optional.empty());
  }

  private <T> CompletableFuture<T> origin(
      String clientId,
      String bufferId,
      ReadConsistency consistency,
      ByteString formerLog,
      Function<GetOriginResponse, T> result) {
    Objects.requireNonNull(clientId, "clientId");
    Objects.requireNonNull(bufferId, "bufferId");
    Objects.requireNonNull(consistency, "consistency");
    return unary.call(
        LogServiceGrpc.getGetOriginMethod(),
        () ->
            GetOriginRequest.newBuilder()
                .setLog(log.name())
                .setLogIdentity(log.identity())
                .setClientId(clientId)
                .setBufferId(bufferId)
                .setFormerLogIdentity(formerLog)
                .setConsistency(Convert.consistency(consistency))
                .build(),
        response -> {
          log.learn(response.getLogIdentity(), response.getHead());
          return result.apply(response);
        },
        !consistency.answersLocally(),
        deadline);
  }

  /** The chain hash of the node that answers. */
  public CompletableFuture<ChainHash> chainHash(long position) {
    if (position < 0) {
      throw new IllegalArgumentException("position must not be negative: " + position);
    }
    return unary.call(
        LogServiceGrpc.getGetChainHashMethod(),
        () ->
            GetChainHashRequest.newBuilder()
                .setLog(log.name())
                .setLogIdentity(log.identity())
                .setPosition(position)
                .build(),
        response -> {
          log.learn(response.getLogIdentity(), response.getPosition());
          return new ChainHash(
              response.getPosition(),
              Convert.bytes(response.getChainHash()),
              response.getNodeId(),
              Math.max(1, response.getUnbrokenFrom()),
              response.getExpired(),
              response.getErased());
        },
        false,
        deadline);
  }

  /** The cluster as the node that answers sees it. */
  public CompletableFuture<ClusterDescription> describe(Nodes cluster) {
    return describe(cluster, Convert::description);
  }

  private <T> CompletableFuture<T> describe(Nodes cluster, Function<DescribeResponse, T> convert) {
    return unary
        .on(cluster)
        .call(
            ClusterServiceGrpc.getDescribeMethod(),
            DescribeRequest::getDefaultInstance,
            convert,
            false,
            deadline);
  }

  /** Reads the responding node's own status. */
  public CompletableFuture<NodeReport> nodeReport(Nodes cluster) {
    return describe(cluster, Convert::nodeReport);
  }
}
