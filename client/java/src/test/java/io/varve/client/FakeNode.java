package io.varve.client;

import com.google.protobuf.Any;
import com.google.protobuf.ByteString;
import io.grpc.BindableService;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.InsecureServerCredentials;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerCredentials;
import io.grpc.ServerInterceptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.StatusProto;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.varve.proto.features.Feature;
import io.varve.proto.v1.AppendStreamRequest;
import io.varve.proto.v1.AppendStreamResponse;
import io.varve.proto.v1.Appended;
import io.varve.proto.v1.CaughtUp;
import io.varve.proto.v1.Checkpoint;
import io.varve.proto.v1.ClusterServiceGrpc;
import io.varve.proto.v1.Conflict;
import io.varve.proto.v1.DescribeRequest;
import io.varve.proto.v1.DescribeResponse;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.EventBatch;
import io.varve.proto.v1.FailedCondition;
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
import io.varve.proto.v1.ListMovesRequest;
import io.varve.proto.v1.ListMovesResponse;
import io.varve.proto.v1.ListSourcesRequest;
import io.varve.proto.v1.ListSourcesResponse;
import io.varve.proto.v1.LogServiceGrpc;
import io.varve.proto.v1.Member;
import io.varve.proto.v1.MemberRole;
import io.varve.proto.v1.MoveServiceGrpc;
import io.varve.proto.v1.ReadBatchRequest;
import io.varve.proto.v1.ReadBatchResponse;
import io.varve.proto.v1.ReadLatestRequest;
import io.varve.proto.v1.ReadLatestResponse;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.ReadResponse;
import io.varve.proto.v1.RecordedEvent;
import io.varve.proto.v1.SubscribeRequest;
import io.varve.proto.v1.SubscribeResponse;
import io.varve.testing.Ports;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A scripted node on real sockets. The test controls its responses, message loss and crashes.
 * Several nodes share one {@link FakeLog}.
 */
final class FakeNode implements AutoCloseable {

  private static final Metadata.Key<String> LEADER =
      Metadata.Key.of("varve-leader", Metadata.ASCII_STRING_MARSHALLER);

  private static final Metadata.Key<String> MEMBERS =
      Metadata.Key.of("varve-members", Metadata.ASCII_STRING_MARSHALLER);

  private static final Metadata.Key<String> LAGGING =
      Metadata.Key.of("varve-lagging", Metadata.ASCII_STRING_MARSHALLER);

  /** Loggers that are noisy when a node is killed. The strong references keep them silenced. */
  private static final List<Logger> NOISE =
      List.of(
          Logger.getLogger("io.grpc.netty.shaded.io.grpc.netty.NettyServerHandler"),
          Logger.getLogger("io.grpc.netty.shaded.io.grpc.netty.NettyServerTransport.connections"),
          Logger.getLogger("io.grpc.netty.shaded.io.grpc.netty.NettyServerTransport"));

  static {
    NOISE.forEach(logger -> logger.setLevel(Level.OFF));
  }

  /** What a node does with one append on a stream. */
  enum Reaction {
    /** Applies the append and responds. */
    ANSWER,
    /** Applies the append, then breaks the stream without responding. */
    APPLY_AND_CUT,
    /** Breaks the stream without applying the append. */
    CUT,
    /** Applies the append, reports an unknown outcome, and rejects later appends on the stream. */
    APPLY_AND_UNKNOWN,
    /** Like {@link #APPLY_AND_UNKNOWN}, but does not apply the append. */
    UNKNOWN,
    /** Refuses: the log has moved. */
    MOVED,
    /** Refuses: the append id is too old. */
    FATE_UNKNOWN,
    /** Refuses: overloaded. */
    OVERLOADED,
    /** Refuses: no majority has disk space. */
    STORAGE_FULL,
    /** Refuses: no majority. */
    UNAVAILABLE,
    /** Refuses: an event breaks a limit or a schema. */
    INVALID_ARGUMENT,
    /**
     * Adds an event to the source of the first expected version, then acts like {@link #ANSWER}.
     */
    OVERTAKE,
    /** Applies the append but never responds. */
    APPLY_AND_STALL,
    /** Neither applies the append nor responds. */
    STALL,
    /** Responds with an internal error. */
    INTERNAL,
    /** Applies the append, then ends the stream with an internal error. */
    APPLY_AND_FAIL,
    /** Applies the append and sends a malformed response. */
    APPLY_AND_GARBLE
  }

  /** Decides what to do with the n-th append this node receives, from 0. */
  interface Script {
    Reaction on(int n, AppendStreamRequest request);
  }

  final String name;
  final FakeLog log;
  final List<AppendStreamRequest> received = Collections.synchronizedList(new ArrayList<>());
  final AtomicInteger streams = new AtomicInteger();
  final AtomicInteger openStreams = new AtomicInteger();
  final AtomicInteger reads = new AtomicInteger();
  final AtomicInteger batchCalls = new AtomicInteger();
  final AtomicInteger probes = new AtomicInteger();
  final AtomicInteger subscriptions = new AtomicInteger();
  final AtomicInteger unaryCalls = new AtomicInteger();
  final List<ReadRequest> readRequests = Collections.synchronizedList(new ArrayList<>());
  final List<SubscribeRequest> subscribeRequests = Collections.synchronizedList(new ArrayList<>());

  final List<ReadLatestRequest> latestRequests = Collections.synchronizedList(new ArrayList<>());
  final List<ListSourcesRequest> sourcesRequests = Collections.synchronizedList(new ArrayList<>());

  /** Response messages handed to gRPC by all reads and subscriptions. */
  final AtomicInteger batchesSent = new AtomicInteger();

  /** The logs that it lists, each with the cluster it has moved to, or "". */
  final Map<String, String> listed = new ConcurrentHashMap<>();

  /** The authorization headers that it has received. */
  final Set<String> authorizations = ConcurrentHashMap.newKeySet();

  volatile Script script = (n, request) -> Reaction.ANSWER;

  /** The address in the leader hint; null = no hint. */
  volatile Supplier<@Nullable String> leader = () -> null;

  /** The value of the members header; null = no header. */
  volatile @Nullable String membersHeader;

  volatile List<Member> members = List.of();
  volatile String leaderId = "";

  /** The retry-after delay of rejected appends. */
  volatile Duration overloadedFor = Duration.ZERO;

  /** The error that unary calls, reads and subscriptions get; empty = they are served. */
  volatile Optional<Error> refuse = Optional.empty();

  /** Unary calls, reads and subscriptions get no answer at all. */
  volatile boolean silent;

  /** Like {@link #silent}, but probes are answered. */
  volatile boolean slow;

  /** The value of the lagging header; null = no header. */
  volatile @Nullable Boolean lagging = false;

  /** Answers batches of reads; null = the node announces no features. */
  volatile @Nullable BiConsumer<ReadBatchRequest, StreamObserver<ReadBatchResponse>> batches;

  /** Events in one response. */
  volatile int batch = 10;

  /** The pause after each scan progress message. */
  static final Duration SCAN_INTERVAL = Duration.ofMillis(50);

  /** The number of scan progress messages that precede a read's results. */
  volatile int scanSteps;

  /** After how many responses of one call reads and subscriptions are cut; 0 = never. */
  volatile int cutAfterBatches;

  /** The applied position. The node serves no later events. */
  volatile long applied = Long.MAX_VALUE;

  private final AtomicInteger appends = new AtomicInteger();
  private final ServerCredentials credentials;
  private final List<ServerServiceDefinition> services;
  private final int port = Ports.reserve();
  private @Nullable Server server;

  FakeNode(String name, FakeLog log, BindableService... services) {
    this(name, log, InsecureServerCredentials.create(), services);
  }

  FakeNode(String name, FakeLog log, ServerCredentials credentials, BindableService... services) {
    this.services = Stream.of(services).map(BindableService::bindService).toList();
    this.name = name;
    this.log = log;
    this.credentials = credentials;
    start();
  }

  /** Starts the node, always on the same port. */
  void start() {
    try {
      server =
          NettyServerBuilder.forAddress(Ports.awaitFree(port), credentials)
              .permitKeepAliveTime(1, TimeUnit.SECONDS)
              .maxInboundMessageSize(32 << 20)
              .intercept(new NameLeader())
              .addService(new Log())
              .addService(new Cluster())
              .addService(new Moves())
              .addServices(services)
              .build()
              .start();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  String address() {
    return "127.0.0.1:" + port;
  }

  /** Stops the node immediately, breaking every connection. */
  void kill() {
    Server dying = server;
    if (dying != null) {
      server = null;
      dying.shutdownNow();
      try {
        if (!dying.awaitTermination(
            ScriptedClusterTest.TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
          throw new AssertionError("the fake node does not die");
        }
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  @Override
  public void close() {
    kill();
  }

  private long head() {
    return Math.min(applied, log.head());
  }

  static StatusRuntimeException status(Error error) {
    Status.Code code =
        switch (error.getCode()) {
          case ERROR_CODE_INVALID_ARGUMENT -> Status.Code.INVALID_ARGUMENT;
          case ERROR_CODE_OUT_OF_RANGE -> Status.Code.OUT_OF_RANGE;
          case ERROR_CODE_OVERLOADED -> Status.Code.RESOURCE_EXHAUSTED;
          case ERROR_CODE_UNAVAILABLE -> Status.Code.UNAVAILABLE;
          case ERROR_CODE_INTERNAL -> Status.Code.INTERNAL;
          default -> Status.Code.FAILED_PRECONDITION;
        };
    return StatusProto.toStatusRuntimeException(
        com.google.rpc.Status.newBuilder()
            .setCode(code.value())
            .setMessage(error.getMessage())
            .addDetails(Any.pack(error))
            .build());
  }

  private final class NameLeader implements ServerInterceptor {
    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
      authorizations.add(
          String.valueOf(
              headers.get(Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER))));
      return next.startCall(
          new SimpleForwardingServerCall<Q, R>(call) {
            @Override
            public void sendHeaders(Metadata sent) {
              if (batches != null) {
                Feature.announceAll(sent);
              }
              name(sent);
              super.sendHeaders(sent);
            }

            @Override
            public void close(Status status, Metadata trailers) {
              name(trailers);
              super.close(status, trailers);
            }

            private void name(Metadata to) {
              String named = leader.get();
              if (named != null) {
                to.put(LEADER, named);
              }
              String header = membersHeader;
              if (header != null) {
                to.put(MEMBERS, header);
              }
              Boolean lags = lagging;
              if (lags != null) {
                to.put(LAGGING, lags.toString());
              }
            }
          },
          headers);
    }
  }

  private final class Cluster extends ClusterServiceGrpc.ClusterServiceImplBase {
    @Override
    public void describe(DescribeRequest request, StreamObserver<DescribeResponse> to) {
      to.onNext(
          DescribeResponse.newBuilder()
              .setLogIdentity(log.identity)
              .setClusterId(ByteString.copyFromUtf8("0123456789abcdef"))
              .setNodeId(name)
              .setLeaderId(leaderId)
              .setTerm(7)
              .addAllMembers(members)
              .build());
      to.onCompleted();
    }
  }

  private static final class Moves extends MoveServiceGrpc.MoveServiceImplBase {
    @Override
    public void listMoves(ListMovesRequest request, StreamObserver<ListMovesResponse> to) {
      to.onNext(ListMovesResponse.getDefaultInstance());
      to.onCompleted();
    }
  }

  static Member member(String id, String address, boolean reachable) {
    return Member.newBuilder()
        .setId(id)
        .setClientAddress(address)
        .setRole(MemberRole.MEMBER_ROLE_FOLLOWER)
        .setReachable(reachable)
        .build();
  }

  private final class Log extends LogServiceGrpc.LogServiceImplBase {

    private boolean refuses(ByteString identity, StreamObserver<?> to) {
      Optional<Error> error = refuse;
      if (!identity.isEmpty() && !identity.equals(log.identity)) {
        error =
            Optional.of(
                FakeLog.error(ErrorCode.ERROR_CODE_LOG_IDENTITY_MISMATCH, "another identity"));
      }
      error.ifPresent(value -> to.onError(status(value)));
      return error.isPresent() || silent || slow;
    }

    @Override
    public void listLogs(ListLogsRequest request, StreamObserver<ListLogsResponse> to) {
      if (silent) {
        return;
      }
      ListLogsResponse.Builder page = ListLogsResponse.newBuilder();
      String movedTo = listed.get(request.getPrefix());
      if (movedTo != null) {
        page.addLogsBuilder()
            .setName(request.getPrefix())
            .setLogIdentity(log.identity)
            .setMovedTo(movedTo);
      }
      to.onNext(page.build());
      to.onCompleted();
    }

    @Override
    public void getHead(GetHeadRequest request, StreamObserver<GetHeadResponse> to) {
      unaryCalls.incrementAndGet();
      if (!refuses(request.getLogIdentity(), to)) {
        to.onNext(
            GetHeadResponse.newBuilder().setLogIdentity(log.identity).setHead(head()).build());
        to.onCompleted();
      }
    }

    @Override
    public void getSource(GetSourceRequest request, StreamObserver<GetSourceResponse> to) {
      unaryCalls.incrementAndGet();
      if (!refuses(request.getLogIdentity(), to)) {
        to.onNext(
            GetSourceResponse.newBuilder()
                .setLogIdentity(log.identity)
                .setHead(head())
                .setVersion(log.version(request.getSource()))
                .build());
        to.onCompleted();
      }
    }

    @Override
    public void getAppend(GetAppendRequest request, StreamObserver<GetAppendResponse> to) {
      unaryCalls.incrementAndGet();
      if (!refuses(request.getLogIdentity(), to)) {
        GetAppendResponse.Builder response =
            GetAppendResponse.newBuilder().setLogIdentity(log.identity).setHead(head());
        Appended found = log.find(request.getAppendId().getId());
        if (found != null) {
          response.setAppended(found);
        }
        to.onNext(response.build());
        to.onCompleted();
      }
    }

    @Override
    public void readLatest(ReadLatestRequest request, StreamObserver<ReadLatestResponse> to) {
      unaryCalls.incrementAndGet();
      latestRequests.add(request);
      if (refuses(request.getLogIdentity(), to)) {
        return;
      }
      TreeMap<String, RecordedEvent> newest = new TreeMap<>();
      for (RecordedEvent event : log.events()) {
        if (event.getSource().equals(request.getSource())
            && event.getKey().startsWith(request.getKeyPrefix())
            && event.getKey().compareTo(request.getAfterKey()) > 0) {
          newest.put(event.getKey(), event);
        }
      }
      newest.values().removeIf(RecordedEvent::getTombstone);
      int limit = request.getLimit() == 0 ? batch : Math.min(batch, request.getLimit());
      List<RecordedEvent> page = newest.values().stream().limit(limit).toList();
      ReadLatestResponse.Builder response =
          ReadLatestResponse.newBuilder()
              .setLogIdentity(log.identity)
              .setAsOf(request.getAsOf() == 0 ? head() : request.getAsOf())
              .addAllEvents(page)
              .setMore(page.size() < newest.size());
      if (response.getMore()) {
        response.setLastKey(page.get(page.size() - 1).getKey());
      }
      to.onNext(response.build());
      to.onCompleted();
    }

    @Override
    public void listSources(ListSourcesRequest request, StreamObserver<ListSourcesResponse> to) {
      unaryCalls.incrementAndGet();
      sourcesRequests.add(request);
      if (refuses(request.getLogIdentity(), to)) {
        return;
      }
      List<String> names =
          log.events().stream()
              .map(RecordedEvent::getSource)
              .filter(name -> name.startsWith(request.getPrefix()))
              .filter(name -> name.compareTo(request.getAfterSource()) > 0)
              .sorted()
              .distinct()
              .toList();
      ListSourcesResponse.Builder response =
          ListSourcesResponse.newBuilder()
              .setLogIdentity(log.identity)
              .setHead(head())
              .setMore(names.size() > request.getLimit());
      for (String name : names.subList(0, Math.min(names.size(), request.getLimit()))) {
        response.addSources(
            io.varve.proto.v1.SourceState.newBuilder()
                .setSource(name)
                .setVersion(log.version(name)));
      }
      to.onNext(response.build());
      to.onCompleted();
    }

    @Override
    public void getPosition(GetPositionRequest request, StreamObserver<GetPositionResponse> to) {
      if (!refuses(request.getLogIdentity(), to)) {
        to.onNext(
            GetPositionResponse.newBuilder()
                .setLogIdentity(log.identity)
                .setHead(head())
                .setPosition(request.getRecorded().getSeconds()) // echoes the request
                .build());
        to.onCompleted();
      }
    }

    @Override
    public void getOrigin(GetOriginRequest request, StreamObserver<GetOriginResponse> to) {
      if (!refuses(request.getLogIdentity(), to)) {
        to.onNext(
            GetOriginResponse.newBuilder()
                .setLogIdentity(log.identity)
                .setHead(head())
                .setLastSequence(log.lastSequence(request.getClientId(), request.getBufferId()))
                .build());
        to.onCompleted();
      }
    }

    @Override
    public void getChainHash(GetChainHashRequest request, StreamObserver<GetChainHashResponse> to) {
      if (!refuses(request.getLogIdentity(), to)) {
        to.onNext(
            GetChainHashResponse.newBuilder()
                .setLogIdentity(log.identity)
                .setPosition(request.getPosition() == 0 ? head() : request.getPosition())
                .setChainHash(ByteString.copyFromUtf8("hash " + request.getPosition()))
                .setNodeId(name)
                .build());
        to.onCompleted();
      }
    }

    @Override
    public StreamObserver<AppendStreamRequest> appendStream(
        StreamObserver<AppendStreamResponse> to) {
      streams.incrementAndGet();
      openStreams.incrementAndGet();
      return new AppendStream(to);
    }

    @Override
    public void readBatch(ReadBatchRequest request, StreamObserver<ReadBatchResponse> to) {
      if (request.getReadsCount() > 0) {
        batchCalls.incrementAndGet();
        Objects.requireNonNullElse(batches, super::readBatch).accept(request, to);
      } else if (!silent) {
        to.onNext(ReadBatchResponse.getDefaultInstance());
        to.onCompleted();
        probes.incrementAndGet();
      }
    }

    @Override
    public void read(ReadRequest request, StreamObserver<ReadResponse> to) {
      reads.incrementAndGet();
      readRequests.add(request);
      if (refuses(request.getLogIdentity(), to)) {
        return;
      }
      long head = head();
      for (int step = 1; step <= scanSteps; step++) {
        to.onNext(
            ReadResponse.newBuilder()
                .setLogIdentity(log.identity)
                .setHead(head)
                .setLookedAt(step)
                .build());
        LockSupport.parkNanos(SCAN_INTERVAL.toNanos());
      }
      List<RecordedEvent> selected = new ArrayList<>();
      for (RecordedEvent event : log.events()) {
        if (event.getPosition() <= head && selects(request, event)) {
          selected.add(event);
        }
      }
      if (request.getBackward()) {
        Collections.reverse(selected);
      }
      if (request.getLimit() > 0 && request.getLimit() < selected.size()) {
        selected = selected.subList(0, (int) request.getLimit());
      }
      List<ReadResponse> responses = new ArrayList<>();
      for (int from = 0; from < selected.size(); from += batch) {
        responses.add(
            ReadResponse.newBuilder()
                .setLogIdentity(log.identity)
                .setHead(head)
                .addAllEvents(selected.subList(from, Math.min(selected.size(), from + batch)))
                .build());
      }
      responses.add(ReadResponse.newBuilder().setLogIdentity(log.identity).setHead(head).build());
      new Sending<>((ServerCallStreamObserver<ReadResponse>) to, responses, true).begin();
    }

    private boolean selects(ReadRequest request, RecordedEvent event) {
      boolean selected =
          switch (request.getSelectorCase()) {
            case SOURCE -> request.getSource().equals(event.getSource());
            case FILTER -> FakeLog.matches(request.getFilter(), event);
            case SELECTOR_NOT_SET -> true;
          };
      boolean backward = request.getBackward();
      return selected
          && switch (request.getStartCase()) {
            case FROM_POSITION ->
                backward
                    ? event.getPosition() <= request.getFromPosition()
                    : event.getPosition() >= request.getFromPosition();
            case FROM_VERSION ->
                backward
                    ? event.getVersion() <= request.getFromVersion()
                    : event.getVersion() >= request.getFromVersion();
            case START_NOT_SET -> true;
          };
    }

    @Override
    public void subscribe(SubscribeRequest request, StreamObserver<SubscribeResponse> to) {
      subscriptions.incrementAndGet();
      subscribeRequests.add(request);
      if (refuses(request.getLogIdentity(), to)) {
        return;
      }
      if (request.getAfterPosition() > head()) {
        to.onError(status(FakeLog.error(ErrorCode.ERROR_CODE_OUT_OF_RANGE, "above the head")));
        return;
      }
      new Following(request, (ServerCallStreamObserver<SubscribeResponse>) to).begin();
    }
  }

  private void cut(StreamObserver<?> to) {
    to.onError(Status.UNAVAILABLE.withDescription("cut").asRuntimeException());
  }

  private final class AppendStream implements StreamObserver<AppendStreamRequest> {
    private final StreamObserver<AppendStreamResponse> to;
    private boolean ended;
    private boolean stalled;
    private boolean rejecting;

    AppendStream(StreamObserver<AppendStreamResponse> to) {
      this.to = to;
    }

    @Override
    public void onNext(AppendStreamRequest request) {
      received.add(request);
      if (ended) {
        return;
      }
      if (rejecting) {
        refuse(ErrorCode.ERROR_CODE_UNAVAILABLE);
        return;
      }
      if (!request.getLogIdentity().isEmpty() && !request.getLogIdentity().equals(log.identity)) {
        refuse(ErrorCode.ERROR_CODE_LOG_IDENTITY_MISMATCH);
        return;
      }
      Reaction reaction = script.on(appends.getAndIncrement(), request);
      switch (reaction) {
        case ANSWER -> answer(log.decide(request.getAppend()));
        case APPLY_AND_CUT -> {
          log.decide(request.getAppend());
          ended = true;
          cut(to);
        }
        case CUT -> {
          ended = true;
          cut(to);
        }
        case APPLY_AND_UNKNOWN -> {
          log.decide(request.getAppend());
          rejecting = true;
          refuse(ErrorCode.ERROR_CODE_OUTCOME_UNKNOWN);
        }
        case UNKNOWN -> {
          rejecting = true;
          refuse(ErrorCode.ERROR_CODE_OUTCOME_UNKNOWN);
        }
        case MOVED ->
            refuse(ErrorCode.ERROR_CODE_FAILED_PRECONDITION, ErrorCode.ERROR_CODE_LOG_MOVED);
        case FATE_UNKNOWN -> refuse(ErrorCode.ERROR_CODE_FATE_UNKNOWN);
        case OVERLOADED -> refuse(ErrorCode.ERROR_CODE_OVERLOADED);
        case STORAGE_FULL ->
            refuse(ErrorCode.ERROR_CODE_OVERLOADED, ErrorCode.ERROR_CODE_STORAGE_FULL);
        case UNAVAILABLE -> refuse(ErrorCode.ERROR_CODE_UNAVAILABLE);
        case INVALID_ARGUMENT -> refuse(ErrorCode.ERROR_CODE_INVALID_ARGUMENT);
        case OVERTAKE -> {
          log.fill(request.getAppend().getConditions(0).getExpectedVersion().getSource(), 1);
          answer(log.decide(request.getAppend()));
        }
        case INTERNAL -> refuse(ErrorCode.ERROR_CODE_INTERNAL);
        case APPLY_AND_FAIL -> {
          log.decide(request.getAppend());
          ended = true;
          to.onError(status(FakeLog.error(ErrorCode.ERROR_CODE_INTERNAL, "at fault")));
        }
        case APPLY_AND_GARBLE -> {
          log.decide(request.getAppend());
          answer(
              AppendStreamResponse.newBuilder()
                  .setLogIdentity(log.identity)
                  .setConflict(
                      Conflict.newBuilder().addFailed(FailedCondition.getDefaultInstance()))
                  .build());
        }
        case APPLY_AND_STALL -> {
          log.decide(request.getAppend());
          stalled = true;
        }
        case STALL -> stalled = true;
      }
    }

    private void answer(AppendStreamResponse response) {
      if (!stalled) { // responses are ordered, so a stall blocks all later ones
        to.onNext(response);
      }
    }

    private void refuse(ErrorCode code) {
      refuse(code, ErrorCode.ERROR_CODE_UNSPECIFIED);
    }

    private void refuse(ErrorCode code, ErrorCode preciseCode) {
      answer(
          AppendStreamResponse.newBuilder()
              .setLogIdentity(log.identity)
              .setError(
                  FakeLog.error(code, code + " as scripted").toBuilder()
                      .setPreciseCode(preciseCode)
                      .setRetryAfter(
                          com.google.protobuf.Duration.newBuilder()
                              .setNanos((int) overloadedFor.toNanos())))
              .build());
    }

    @Override
    public void onError(Throwable cancelled) {
      openStreams.decrementAndGet();
    }

    @Override
    public void onCompleted() {
      openStreams.decrementAndGet();
      if (!ended) {
        to.onCompleted();
      }
    }
  }

  /** Sends responses as far as flow control lets it. */
  private class Sending<R> {
    final ServerCallStreamObserver<R> to;
    final List<R> responses;
    private final boolean finite;
    private int next;
    private boolean over;

    Sending(ServerCallStreamObserver<R> to, List<R> responses, boolean finite) {
      this.to = to;
      this.responses = responses;
      this.finite = finite;
    }

    void begin() {
      to.setOnReadyHandler(this::send);
      to.setOnCancelHandler(this::cancelled);
      send();
    }

    synchronized void cancelled() {
      over = true;
    }

    synchronized void send() {
      while (!over && to.isReady() && next < responses.size()) {
        if (cutAfterBatches > 0 && next == cutAfterBatches) {
          over = true;
          cut(to);
          return;
        }
        to.onNext(responses.get(next++));
        batchesSent.incrementAndGet();
      }
      if (!over && finite && next == responses.size()) {
        over = true;
        to.onCompleted();
      }
    }
  }

  private final class Following extends Sending<SubscribeResponse> {
    private final SubscribeRequest request;
    private final Runnable listener = this::follow;
    private long after;

    Following(SubscribeRequest request, ServerCallStreamObserver<SubscribeResponse> to) {
      super(to, new CopyOnWriteArrayList<>(), false);
      this.request = request;
      this.after = request.getAfterHead() ? head() : request.getAfterPosition();
    }

    @Override
    void begin() {
      to.setOnReadyHandler(this::send);
      to.setOnCancelHandler(this::cancelled);
      log.onAppend(listener);
      follow();
    }

    @Override
    synchronized void cancelled() {
      super.cancelled();
      log.removeListener(listener);
    }

    synchronized void follow() {
      long head = head();
      List<RecordedEvent> selected = new ArrayList<>();
      for (RecordedEvent event : log.events()) {
        if (event.getPosition() > after && event.getPosition() <= head && selects(event)) {
          selected.add(event);
        }
      }
      for (int from = 0; from < selected.size(); from += batch) {
        responses.add(
            response()
                .setBatch(
                    EventBatch.newBuilder()
                        .addAllEvents(
                            selected.subList(from, Math.min(selected.size(), from + batch))))
                .build());
      }
      if (request.getSelectorCase() == SubscribeRequest.SelectorCase.FILTER && head > after) {
        responses.add(response().setCheckpoint(Checkpoint.newBuilder().setPosition(head)).build());
      }
      if (head > after || responses.isEmpty()) {
        responses.add(response().setCaughtUp(CaughtUp.newBuilder().setPosition(head)).build());
      }
      after = Math.max(after, head);
      send();
    }

    private boolean selects(RecordedEvent event) {
      boolean selected =
          switch (request.getSelectorCase()) {
            case SOURCE -> request.getSource().equals(event.getSource());
            case FILTER -> FakeLog.matches(request.getFilter(), event);
            case SELECTOR_NOT_SET -> true;
          };
      return selected
          && (request.getStartCase() != SubscribeRequest.StartCase.AFTER_VERSION
              || event.getVersion() > request.getAfterVersion());
    }

    private SubscribeResponse.Builder response() {
      return SubscribeResponse.newBuilder().setLogIdentity(log.identity);
    }
  }
}
