package io.varve.node.read;

import com.google.protobuf.ByteString;
import io.varve.metrics.Metrics;
import io.varve.node.membership.Replicator;
import io.varve.node.scheduling.Job;
import io.varve.node.scheduling.ThreadPools;
import io.varve.node.scheduling.Time;
import io.varve.node.wire.ErrorException;
import io.varve.node.wire.Errors;
import io.varve.proto.v1.CheckRevocationRequest;
import io.varve.proto.v1.CheckRevocationResponse;
import io.varve.proto.v1.CheckShareRequest;
import io.varve.proto.v1.CheckShareResponse;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorCode;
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
import io.varve.statemachine.CatalogEntry;
import io.varve.statemachine.LogCatalog;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.validation.AppendValidator;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * Serves all reads of a node. Thread-safe and non-blocking. A request's log name and identity must
 * already be validated.
 *
 * <p>Futures and sinks fail with errors that {@link Errors#of(Throwable)} can map.
 */
public final class LogReads implements AutoCloseable {
  private static final Pattern SUBSCRIPTION_NAME = Pattern.compile("[A-Za-z0-9._/ -]{0,128}");

  /** A stream closes its cursor after sending nothing for this long. */
  private static final Duration IDLE = Duration.ofSeconds(5);

  private final LogCatalog logs;
  private final Replicator replicator;
  private final AppendValidator validator;
  private final ReadLimits options;
  private final ExecutorService workers;

  private final Job idleStreams = new Job("idle-streams", Time.SYSTEM);
  private final Job checkpoints = new Job("checkpoints", Time.SYSTEM);
  private final HeadNotifier tail;
  private final TailWindow window;
  private final HistoryCache histories;
  private final ServedLog defaultLog;
  private final ServedLogs served;
  private final Selections selections;
  private final LogLists lists;
  private final ShareReads shares;
  private final BatchReads batches;
  private final Set<OpenCall> calls = ConcurrentHashMap.newKeySet();
  private final Set<ServerStream<?>> streams = ConcurrentHashMap.newKeySet();
  private volatile boolean closing;
  private volatile ReadMetrics metrics;

  /**
   * Creates the read service.
   *
   * @param logIdentity the default log's identity, not empty
   * @param disk the history cache's second tier, which the caller closes
   */
  public LogReads(
      LogCatalog logs,
      Replicator replicator,
      AppendValidator validator,
      Supplier<ByteString> logIdentity,
      ReadLimits options,
      DiskHistories disk) {
    LogReader reader = logs.defaultLog();
    this.logs = logs;
    this.replicator = replicator;
    this.validator = validator;
    this.options = options;
    this.workers = newWorkers(options.workers());
    this.tail = new HeadNotifier(logs, workers);
    this.window = new TailWindow(reader, options.windowEvents(), options.windowBytes());
    this.histories = new HistoryCache(options.historyCacheBytes(), disk, Time.SYSTEM);
    this.defaultLog = serve(LogNames.DEFAULT, 0, reader, logIdentity, window);
    this.served = new ServedLogs(logs, defaultLog, this::serve);
    this.selections = new Selections(validator);
    this.lists = new LogLists(logs);
    this.shares = new ShareReads(reader, validator);
    this.batches = new BatchReads(served, selections, histories, options);
    this.metrics = ReadMetrics.of(new Metrics(), streams, window);
    idleStreams.every(
        IDLE,
        () -> {
          restIdleStreams(IDLE.toNanos());
          sendWatchHeartbeats();
        });
    // Clients assume a partition if a node is silent for two seconds while the log advances.
    checkpoints.every(options.checkpointInterval().dividedBy(2), this::remindSubscriptions);
  }

  /** Registers the read and lag metrics. Call once. */
  public void measure(Metrics metrics) {
    this.metrics = ReadMetrics.of(metrics, streams, window);
    histories.measure(metrics);
    metrics.gauge("varve_read_calls_open", "Unary reads in progress.", calls::size);
    metrics.gauge(
        "varve_read_calls_waiting",
        "Reads that wait for a position to be applied here.",
        tail::waiting);
  }

  /** Signals that the head has advanced. Cheap enough for the apply thread. */
  public void headMoved() {
    tail.moved();
  }

  /** How many reads and subscriptions are open. */
  public int openStreams() {
    return streams.size();
  }

  /** The number of events read into the shared tail cache. */
  public long tailEventsRead() {
    return window.eventsRead();
  }

  /** How many calls wait for a position to be applied here. */
  public int waiting() {
    return tail.waiting();
  }

  /** The number of open unary calls. */
  public int openCalls() {
    return calls.size();
  }

  private ServedLog serve(
      String name,
      int number,
      LogReader reader,
      Supplier<ByteString> identity,
      RecentEvents recent) {
    return new ServedLog(
        name,
        number,
        reader,
        identity,
        new Freshness(replicator, name, reader, tail, workers),
        new PointReads(reader, identity),
        new PageReads(reader, validator, identity),
        recent);
  }

  /** How many bytes of a subscription may wait for the network before it stops reading. */
  public int subscriptionBytesAhead() {
    return options.subscriptionBytes();
  }

  private ServedLog serve(CatalogEntry entry) {
    LogReader reader = logs.reader(entry);
    ByteString identity = reader.logIdentity();
    return serve(
        entry.name(),
        entry.number(),
        reader,
        () -> identity,
        RecentEvents.of(reader, options.batchBytes()));
  }

  /** Completes when everything that was acknowledged before is applied here. */
  public CompletableFuture<Void> caughtUp(long deadlineNanos) {
    return answer(
        LogNames.DEFAULT, log -> log.freshness().linearizable(deadlineNanos), log -> null);
  }

  /**
   * Returns a page of logs.
   *
   * @param visible the log names and prefixes visible to the caller
   */
  public CompletableFuture<ListLogsResponse> logs(
      ListLogsRequest request, List<String> visible, long deadlineNanos) {
    return answer(
        LogNames.DEFAULT,
        log -> {
          LogLists.check(request);
          return log.freshness().linearizable(deadlineNanos);
        },
        log -> lists.page(request, visible));
  }

  public CompletableFuture<GetHeadResponse> head(GetHeadRequest request, long deadlineNanos) {
    return answer(
        request.getLog(),
        log -> log.freshness().reached(request.getConsistency(), deadlineNanos),
        log -> log.points().head());
  }

  /** A source's version. */
  public CompletableFuture<GetSourceResponse> source(GetSourceRequest request, long deadlineNanos) {
    return answer(
        request.getLog(),
        log -> {
          selections.source(request.getSource());
          return log.freshness().reached(request.getConsistency(), deadlineNanos);
        },
        log -> log.points().source(request.getSource()));
  }

  /** Looks up an append's outcome. */
  public CompletableFuture<GetAppendResponse> append(GetAppendRequest request, long deadlineNanos) {
    return answer(
        request.getLog(),
        log -> {
          PointReads.check(request.getAppendId());
          return log.freshness().linearizable(deadlineNanos);
        },
        log -> log.points().append(request.getAppendId()));
  }

  /** Returns a page of the newest event per key. */
  public CompletableFuture<ReadLatestResponse> latest(
      ReadLatestRequest request, long deadlineNanos) {
    return answer(
        request.getLog(),
        log -> {
          log.pages().check(request);
          // A later page only has to be as fresh as the first.
          return request.getAsOf() == 0
              ? log.freshness().reached(request.getConsistency(), deadlineNanos)
              : log.freshness().applied(request.getAsOf(), deadlineNanos);
        },
        log -> log.pages().latest(request));
  }

  /** A page of sources. */
  public CompletableFuture<ListSourcesResponse> sources(
      ListSourcesRequest request, long deadlineNanos) {
    return answer(
        request.getLog(),
        log -> {
          log.pages().check(request);
          return log.freshness().reached(request.getConsistency(), deadlineNanos);
        },
        log -> log.pages().sources(request));
  }

  /** A page of pending timers. */
  public CompletableFuture<ListTimersResponse> timers(
      ListTimersRequest request, long deadlineNanos) {
    return answer(
        request.getLog(),
        log -> {
          log.pages().check(request);
          return log.freshness().reached(request.getConsistency(), deadlineNanos);
        },
        log -> log.pages().timers(request));
  }

  /** A page of shares. */
  public CompletableFuture<ListSharesResponse> shares(
      ListSharesRequest request, long deadlineNanos) {
    return answer(
        request.getLog(),
        log -> {
          shares.validate(request);
          return log.freshness().reached(request.getConsistency(), deadlineNanos);
        },
        log -> shares.list(log.reader(), request));
  }

  /** What a caller's shares allow. */
  public CompletableFuture<CheckShareResponse> checkShare(
      CheckShareRequest request, long deadlineNanos) {
    return answer(
        request.getLog(),
        log -> {
          shares.validate(request);
          return log.freshness().linearizable(deadlineNanos);
        },
        log -> shares.check(log.reader(), request));
  }

  /** Whether a caller is revoked in this cluster. */
  public CompletableFuture<CheckRevocationResponse> checkRevocation(
      CheckRevocationRequest request, long deadlineNanos) {
    return answer(
        LogNames.DEFAULT,
        log -> {
          ShareReads.validateCaller(request.getHoldersList());
          return log.freshness().linearizable(deadlineNanos);
        },
        log ->
            CheckRevocationResponse.newBuilder()
                .setRevoked(shares.isRevoked(request.getHoldersList()))
                .build());
  }

  /** The newest position recorded at or before a time. */
  public CompletableFuture<GetPositionResponse> position(
      GetPositionRequest request, long deadlineNanos) {
    return answer(
        request.getLog(),
        log -> {
          PointReads.check(request);
          return log.freshness().reached(request.getConsistency(), deadlineNanos);
        },
        log -> log.points().position(request));
  }

  /** Returns the last sequence number that committed from a client's buffer. */
  public CompletableFuture<GetOriginResponse> origin(GetOriginRequest request, long deadlineNanos) {
    return answer(
        request.getLog(),
        log -> {
          selections.name(request.getClientId(), "client_id");
          selections.name(request.getBufferId(), "buffer_id");
          PointReads.check(request);
          return log.freshness().reached(request.getConsistency(), deadlineNanos);
        },
        log -> log.points().origin(request));
  }

  /**
   * The chain hash of this node's own log, once it has applied the position.
   *
   * @param nodeId this node's id
   */
  public CompletableFuture<GetChainHashResponse> chainHash(
      GetChainHashRequest request, String nodeId, long deadlineNanos) {
    return answer(
        request.getLog(),
        log -> {
          long position = Positions.checked(request.getPosition(), "position");
          return log.freshness().applied(position, deadlineNanos);
        },
        log -> log.points().chainHash(request.getPosition(), nodeId));
  }

  /**
   * Serves a batch of small reads.
   *
   * @param isKnown whether this node has a log with a given name and identity
   */
  public CompletableFuture<ReadBatchResponse> batch(
      ReadBatchRequest request, BiPredicate<String, ByteString> isKnown, long deadlineNanos) {
    if (request.getReadsCount() == 0) {
      // A client's probe for lag, which must not queue behind reads from a hung disk.
      return CompletableFuture.completedFuture(ReadBatchResponse.getDefaultInstance());
    }
    return answer(
        LogNames.DEFAULT,
        log -> log.freshness().reached(BatchReads.consistency(request), deadlineNanos),
        () -> batches.answerFromMemory(request).map(this::counted),
        log -> counted(batches.answer(request, isKnown)));
  }

  private ReadBatchResponse counted(ReadBatchResponse response) {
    response.getAnswersList().forEach(answer -> metrics.sent(answer.getEvents()));
    return response;
  }

  /** Streams existing events. */
  public void read(ReadRequest request, MessageSink<ReadResponse> sink, long deadlineNanos) {
    ServedLog log;
    ReadPages pages;
    try {
      log = served.get(request.getLog());
      pages = new ReadPages(ReadRange.of(request, selections), log, histories, options);
    } catch (RuntimeException e) {
      sink.failed(Errors.of(e));
      return;
    }
    StreamEnd end = new StreamEnd();
    FiniteRead read = new FiniteRead(workers, sink, end, log.reader(), pages, metrics::sent);
    if (admit(read, sink, end)) {
      startWhen(
          () -> log.freshness().reached(request.getConsistency(), deadlineNanos),
          read::start,
          read,
          end);
    }
  }

  /** Streams existing events, then new ones. */
  public void subscribe(
      SubscribeRequest request, MessageSink<SubscribeResponse> sink, long deadlineNanos) {
    ServedLog log;
    Selection selection;
    Start start;
    String subscriber;
    try {
      subscriber = subscriber(request, sink);
      log = served.get(request.getLog());
      selection = selections.of(request);
      start = start(request, selection, log.reader());
    } catch (RuntimeException e) {
      sink.failed(Errors.of(e));
      return;
    }
    StreamEnd end = new StreamEnd();
    SubscriptionSender subscription =
        new SubscriptionSender(
            workers,
            sink,
            subscriber,
            end,
            selection,
            request.getTellMissing(),
            new FieldNoticeGuard(request.getTellErasures() && !request.getKnowsFieldErasures()),
            log.reader(),
            log.recent(),
            log.identity(),
            options,
            metrics::subscribed);
    if (admit(subscription, sink, end)) {
      end.follows(tail.follow(log.name(), subscription::schedule));
      startWhen(
          () ->
              start.isKnown().getAsBoolean() ? done() : log.freshness().linearizable(deadlineNanos),
          () -> subscription.startAfter(start.position().get()),
          subscription,
          end);
    }
  }

  /**
   * Streams changes to logs.
   *
   * @param visible as for {@link #logs}
   */
  public void watch(
      WatchLogsRequest request,
      List<String> visible,
      MessageSink<WatchLogsResponse> sink,
      long deadlineNanos) {
    StreamEnd end = new StreamEnd();
    ListLogsRequest listing = ListLogsRequest.newBuilder().setPrefix(request.getPrefix()).build();
    LogWatchStream watch =
        new LogWatchStream(workers, defaultLog.reader(), sink, end, lists, listing, visible);
    if (admit(watch, sink, end)) {
      end.follows(tail.followAll(watch::changed));
      startWhen(
          () -> {
            LogLists.check(listing);
            return defaultLog.freshness().linearizable(deadlineNanos);
          },
          watch::start,
          watch,
          end);
    }
  }

  /** Fails all streams, so that clients can use another node, and rejects later calls. */
  @Override
  public void close() {
    closing = true;
    idleStreams.stop();
    checkpoints.stop();
    Error error = shuttingDown();
    streams.forEach(stream -> stream.fail(error));
    calls.forEach(call -> call.answer.completeExceptionally(new ErrorException(error)));
    workers.shutdown();
    try {
      var _ = workers.awaitTermination(5, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    workers.shutdownNow().forEach(Runnable::run); // empty unless the wait timed out
  }

  /** Closes the cursors of streams that sent nothing for {@code idleNanos}. */
  void restIdleStreams(long idleNanos) {
    streams.forEach(stream -> stream.restIfIdle(idleNanos));
  }

  /** Sends heartbeats, so that watchers can distinguish idle logs from a partitioned node. */
  private void sendWatchHeartbeats() {
    for (ServerStream<?> stream : streams) {
      if (stream instanceof LogWatchStream watch) {
        watch.sendHeartbeat(
            checked(() ->
                defaultLog.freshness().linearizable(Time.SYSTEM.nanoTime() + IDLE.toNanos())));
      }
    }
  }

  private void remindSubscriptions() {
    for (ServerStream<?> stream : streams) {
      if (stream instanceof SubscriptionSender subscription) {
        subscription.remind();
      }
    }
  }

  /** How many streams have a cursor open. */
  public long openCursors() {
    return streams.stream().filter(ServerStream::holdsCursor).count();
  }

  /**
   * Where a subscription starts.
   *
   * @param isKnown whether local state can resolve the position without a read barrier
   * @param position resolves the position
   */
  private record Start(BooleanSupplier isKnown, Supplier<Long> position) {}

  private static String subscriber(SubscribeRequest request, MessageSink<?> sink) {
    if (!SUBSCRIPTION_NAME.matcher(request.getName()).matches()) {
      throw new ErrorException(
          Errors.invalid("name", "name must be up to 128 characters of A-Za-z0-9._/- and space"));
    }
    if (request.getName().isEmpty()) {
      return sink.caller();
    }
    return request.getName()
        + (LogNames.isDefault(request.getLog()) ? "" : " in " + request.getLog());
  }

  private static Start start(SubscribeRequest request, Selection selection, LogReader reader) {
    return switch (request.getStartCase()) {
      case AFTER_POSITION -> {
        long position = Positions.checked(request.getAfterPosition(), "after_position");
        yield new Start(
            () -> position <= reader.head(),
            () -> notAbove(reader.head(), position, "after_position"));
      }
      case AFTER_VERSION -> {
        if (!(selection instanceof Selection.OneSource one)) {
          throw new ErrorException(
              Errors.invalid("after_version", "after_version needs a source to be selected"));
        }
        long version = Positions.checked(request.getAfterVersion(), "after_version");
        String source = one.source();
        yield new Start(
            () -> version <= reader.version(source),
            () -> {
              long after = notAbove(reader.version(source), version, "after_version");
              return after == 0 ? 0L : reader.position(source, after).orElseThrow();
            });
      }
      case AFTER_HEAD -> {
        if (!request.getAfterHead()) {
          throw new ErrorException(
              Errors.invalid("after_head", "after_head is false; it must be true when it is set"));
        }
        yield new Start(() -> false, reader::head);
      }
      case START_NOT_SET -> new Start(() -> true, () -> 0L);
    };
  }

  private static long notAbove(long newest, long start, String field) {
    if (start > newest) {
      throw new ErrorException(
          Errors.of(
              ErrorCode.ERROR_CODE_OUT_OF_RANGE,
              field,
              field + " is " + start + "; the newest is " + newest));
    }
    return start;
  }

  private boolean admit(ServerStream<?> stream, MessageSink<?> sink, StreamEnd end) {
    end.stream = stream;
    streams.add(stream);
    boolean full = streams.size() > options.maxStreams();
    if (closing || full) {
      streams.remove(stream);
      sink.failed(
          full
              ? Errors.of(
                  ErrorCode.ERROR_CODE_OVERLOADED,
                  "this node serves at most " + options.maxStreams() + " reads and subscriptions")
              : shuttingDown());
      return false;
    }
    sink.onReady(stream::schedule);
    sink.onCancel(stream::cancel);
    return true;
  }

  /** Starts a stream when {@code wait} completes; cancels the wait if the stream ends first. */
  private void startWhen(
      Supplier<CompletableFuture<Void>> wait,
      Runnable start,
      ServerStream<?> stream,
      StreamEnd end) {
    CompletableFuture<Void> awaited = checked(wait);
    end.ends(awaited);
    CompletableFuture<Void> _ =
        awaited
            .thenRunAsync(start, awaited.isDone() ? Runnable::run : workers)
            .exceptionally(failure -> {
              if (!awaited.isCancelled()) {
                stream.fail(Errors.of(failure));
              }
              return null;
            });
  }

  private <T> CompletableFuture<T> answer(
      String name, Function<ServedLog, CompletableFuture<Void>> wait, Function<ServedLog, T> read) {
    return answer(name, wait, Optional::empty, read);
  }

  /**
   * Serves a unary call. Cancelling the result ends the wait.
   *
   * @param wait validates the request and completes when it can be served; may throw
   * @param fromMemory builds the response on the caller's thread, if that needs no disk access
   * @param read otherwise builds the response from local state
   */
  private <T> CompletableFuture<T> answer(
      String name,
      Function<ServedLog, CompletableFuture<Void>> wait,
      Supplier<Optional<T>> fromMemory,
      Function<ServedLog, T> read) {
    // Reject before doing any work. Each concurrent caller may exceed the limit by one.
    if (calls.size() >= options.maxStreams()) {
      return CompletableFuture.failedFuture(
          new ErrorException(
              ErrorCode.ERROR_CODE_OVERLOADED,
              "this node serves at most " + options.maxStreams() + " calls at a time"));
    }
    ServedLog log;
    try {
      log = served.get(name);
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
    CompletableFuture<Void> awaited = checked(() -> wait.apply(log));
    // After a wait, the thread would be one of Raft's.
    Optional<T> cached =
        awaited.isDone() && !awaited.isCompletedExceptionally() && !closing
            ? fromMemory.get()
            : Optional.empty();
    if (cached.isPresent()) {
      return CompletableFuture.completedFuture(cached.get());
    }
    CompletableFuture<T> answer = awaited.thenApplyAsync(done -> read.apply(log), workers);
    OpenCall call = new OpenCall(answer);
    calls.add(call);
    CompletableFuture<T> _ =
        answer.whenComplete((response, failure) -> {
          calls.remove(call);
          awaited.cancel(false);
        });
    if (closing) {
      answer.completeExceptionally(new ErrorException(shuttingDown()));
    }
    return answer;
  }

  private static CompletableFuture<Void> done() {
    return CompletableFuture.completedFuture(null);
  }

  private static CompletableFuture<Void> checked(Supplier<CompletableFuture<Void>> wait) {
    try {
      return wait.get();
    } catch (RuntimeException refused) {
      return CompletableFuture.failedFuture(refused);
    }
  }

  private static Error shuttingDown() {
    return Errors.of(ErrorCode.ERROR_CODE_UNAVAILABLE, "this node is shutting down");
  }

  private static ExecutorService newWorkers(int threads) {

    // The queue holds at most one task per stream and per call. After shutdown, tasks run on the
    // submitting thread, so that a stream that was mid-turn during close still ends.
    ThreadPoolExecutor pool = ThreadPools.bounded("read", threads, Integer.MAX_VALUE);
    pool.allowCoreThreadTimeOut(false);
    pool.setRejectedExecutionHandler((task, shutDown) -> task.run());
    return pool;
  }

  /** A pending unary call. */
  private static final class OpenCall {
    private final CompletableFuture<?> answer;

    OpenCall(CompletableFuture<?> answer) {
      this.answer = answer;
    }
  }

  /** Cleans up after a stream ends. */
  private final class StreamEnd implements Runnable {
    private ServerStream<?> stream;
    private volatile boolean over;
    private volatile Runnable unfollow = () -> {};
    private volatile CompletableFuture<Void> wait = done();

    @Override
    public void run() {
      over = true;
      streams.remove(stream);
      unfollow.run();
      wait.cancel(false);
    }

    /** Sets the action that unregisters the stream from the tail. */
    void follows(Runnable until) {
      unfollow = until;
      if (over) {
        until.run();
      }
    }

    /** Sets the stream's initial wait, to be cancelled when the stream ends. */
    void ends(CompletableFuture<Void> awaited) {
      wait = awaited;
      if (over) {
        awaited.cancel(false);
      }
    }
  }
}
