package io.varve.client.internal;

import io.grpc.Channel;
import io.varve.client.AppendId;
import io.varve.client.AppendLookup;
import io.varve.client.AppendRequest;
import io.varve.client.AppendResult;
import io.varve.client.ChainHash;
import io.varve.client.ClientClosedException;
import io.varve.client.ClusterAdmin;
import io.varve.client.ClusterDescription;
import io.varve.client.ConcurrencyScope;
import io.varve.client.Condition;
import io.varve.client.DeadlineExceededException;
import io.varve.client.Event;
import io.varve.client.EventStream;
import io.varve.client.EventsPage;
import io.varve.client.Head;
import io.varve.client.InvalidArgumentException;
import io.varve.client.LatestOptions;
import io.varve.client.LatestPage;
import io.varve.client.ListSourcesOptions;
import io.varve.client.NodeReport;
import io.varve.client.OriginProgress;
import io.varve.client.Paged;
import io.varve.client.ReadConsistency;
import io.varve.client.ReadOptions;
import io.varve.client.SourceState;
import io.varve.client.SourcesPage;
import io.varve.client.SubscribeOptions;
import io.varve.client.Subscription;
import io.varve.client.SubscriptionItem;
import io.varve.client.SubscriptionListener;
import io.varve.client.SubscriptionStream;
import io.varve.client.UnavailableException;
import io.varve.client.VarveClient;
import io.varve.proto.v1.ClusterServiceGrpc;
import io.varve.proto.v1.DescribeRequest;
import io.varve.proto.v1.DescribeResponse;
import io.varve.proto.v1.Member;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;

/** The client: puts the parts together. */
public final class DefaultVarveClient implements VarveClient {

  /**
   * More would cost nodes more; with fewer, callers would wait longer for the next one to begin.
   */
  private static final int HEAD_READS_AT_A_TIME = 2;

  /** How many events {@link #readPageAsync} holds in memory. */
  private static final long MAX_COLLECTED = 10_000;

  private final ClientSettings settings;
  private final Transport transport;
  private final LogState log;
  private final Nodes nodes;
  private final Completions completions;
  private final Unary unary;
  private final ReadBatches batches;
  private final PointCalls calls;
  private final Appender appender;
  private final HeadReads headReads;

  /** Of the log's present history. */
  private volatile LookedThrough lookedThrough = new LookedThrough();

  /** Open reads and subscriptions; {@link Nodes} bounds how many there are. */
  private final Set<AutoCloseable> open = ConcurrentHashMap.newKeySet();

  private final AtomicBoolean closed = new AtomicBoolean();

  /** Makes a client; it connects when it is first used. */
  public DefaultVarveClient(ClientSettings settings) {
    if (settings.targets().isEmpty()) {
      throw new IllegalArgumentException("name at least one target");
    }
    List<Address> targets = settings.targets().stream().map(Address::parse).distinct().toList();
    Libraries.check();
    this.settings = settings;
    this.transport = new Transport(settings.tls(), settings.token(), settings.connectTimeout());
    this.log = new LogState(settings.log(), settings.logIdentity());
    this.nodes = new Nodes(targets, transport, settings.learnAddresses());
    this.completions = new Completions(settings.executor());
    this.unary = new Unary(nodes, transport, settings.retry(), completions);
    this.batches = new ReadBatches(nodes, transport, completions);
    this.calls = new PointCalls(unary, batches, log, settings.deadline());
    this.appender = new Appender(nodes, log, transport, completions, settings);
    this.headReads =
        new HeadReads(
            HEAD_READS_AT_A_TIME,
            () -> calls.head(ReadConsistency.linearizable()),
            this::failInTime);
    nodes.onLeader(this::learnMembers);
  }

  /** After a change of leader, learns where the nodes are that joined meanwhile. */
  private void learnMembers() {
    UnaryCall.start(
        nodes,
        nodes.leaderOrAny(),
        ClusterServiceGrpc.getDescribeMethod(),
        DescribeRequest.getDefaultInstance(),
        settings.connectTimeout().toNanos(),
        new UnaryCall.Callback<DescribeResponse>() {
          @Override
          public void answered(DescribeResponse response, Optional<Address> leader) {
            nodes.members(
                response.getMembersList().stream().map(Member::getClientAddress).toList());
          }

          @Override
          public void failed(Failure failure, Optional<Address> leader) {
            // Another change, or another day.
          }
        });
  }

  // ---- connecting ----

  @Override
  public CompletableFuture<Void> connectAsync() {
    CompletableFuture<Void> connected = new CompletableFuture<>();
    failInTime(connected, settings.deadline(), "the cluster did not answer");
    CompletableFuture<Head> unused =
        headAsync(ReadConsistency.linearizable())
            .whenComplete(
                (head, failure) -> {
                  if (failure == null) {
                    appender.connect(connected);
                  } else {
                    connected.completeExceptionally(failure);
                  }
                });
    return connected;
  }

  /** A connection to one node, as this client makes them; ends with this client. */
  Channel channel(String address) {
    return transport.networkChannel(Address.parse(address));
  }

  // ---- appending ----

  @Override
  public CompletableFuture<AppendResult> appendAsync(AppendRequest request) {
    long deadlineNanos =
        System.nanoTime() + request.deadline().orElse(settings.deadline()).toNanos();
    for (Condition condition : request.conditions()) {
      if (condition instanceof ConcurrencyScope) {
        return new CheckedAppend(
            request, deadlineNanos, appender::append, this::readPageAsync, lookedThrough);
      }
    }
    return appender.append(
        new AppendOp(
            request.identity(),
            AppendFrame.encodeBody(request.events(), request.conditions(), request.recorded()),
            deadlineNanos));
  }

  @Override
  public AppendResult append(AppendRequest request) {
    transport.requireMayWait();
    CompletableFuture<AppendResult> answer = appendAsync(request);
    try {
      return Waiting.await(answer);
    } catch (InterruptedException interrupted) {
      // Keeps it from being sent if it has not been; whether it has, only the append thread knows.
      answer.cancel(false);
      Thread.currentThread().interrupt();
      AppendOp sent =
          answer instanceof CheckedAppend checked ? checked.lastSent() : (AppendOp) answer;
      throw sent.outcomeUnknown("interrupted while waiting for the answer", interrupted);
    }
  }

  @Override
  public AppendId newAppendId() {
    long known = log.knownHead();
    return new AppendId(UUID.randomUUID(), known == LogState.UNKNOWN ? head().position() : known);
  }

  @Override
  public CompletableFuture<AppendLookup> getAppendAsync(AppendId appendId) {
    return calls.append(appendId);
  }

  @Override
  public AppendLookup getAppend(AppendId appendId) {
    return await(() -> getAppendAsync(appendId));
  }

  // ---- reading ----

  @Override
  public CompletableFuture<Head> headAsync(ReadConsistency consistency) {
    Objects.requireNonNull(consistency, "consistency");
    return consistency.equals(ReadConsistency.linearizable())
        ? headReads.read()
        : calls.head(consistency);
  }

  private void failInTime(CompletableFuture<Head> waiting) {
    failInTime(waiting, settings.deadline(), "the head was not read");
  }

  private void failInTime(CompletableFuture<?> waiting, Duration deadline, String what) {
    Runnable fail =
        () ->
            completions.fail(
                waiting,
                new DeadlineExceededException(
                    what + " within " + deadline.toMillis() + " ms", null));
    TaskThread.Timer timer = transport.networkThread().schedule(fail, deadline.toNanos());
    if (timer == null) {
      completions.fail(waiting, new ClientClosedException("the client is closed"));
    } else {
      CompletableFuture<?> unused = waiting.whenComplete((done, failure) -> timer.cancel());
    }
  }

  @Override
  public Head head(ReadConsistency consistency) {
    return await(() -> headAsync(consistency));
  }

  @Override
  public OptionalLong knownHead() {
    long known = log.knownHead();
    return known == LogState.UNKNOWN ? OptionalLong.empty() : OptionalLong.of(known);
  }

  @Override
  public CompletableFuture<Long> recentHeadAsync() {
    CompletableFuture<Long> recent = new CompletableFuture<>();
    CompletableFuture<Head> unused =
        headReads
            .join()
            .whenComplete(
                (head, failure) -> {
                  if (failure == null) {
                    recent.complete(Math.max(head.position(), log.knownHead()));
                  } else {
                    recent.completeExceptionally(failure);
                  }
                });
    return recent;
  }

  @Override
  public long recentHead() {
    return await(this::recentHeadAsync);
  }

  @Override
  public CompletableFuture<SourceState> sourceAsync(String source, ReadConsistency consistency) {
    return calls.source(source, consistency);
  }

  @Override
  public SourceState source(String source, ReadConsistency consistency) {
    return await(() -> sourceAsync(source, consistency));
  }

  @Override
  public EventStream read(ReadOptions options) {
    requireOpen();
    if (!isWide(options)) {
      return read(options, ReadCall.NONE);
    }
    MergedEventStream merged =
        new MergedEventStream(
            options, headOfWide(options), this::read, transport::requireMayWait, open::remove);
    open.add(merged);
    return merged;
  }

  /** Reads what the options say, up to a head that was asked for before. */
  private EventStream read(ReadOptions options, long head) {
    BlockingItems items = new BlockingItems(transport);
    ReadCall call = readCall(options, head, items);
    items.of(call);
    DefaultEventStream stream =
        new DefaultEventStream(
            call, items, options.deadline().orElse(settings.deadline()).toNanos(), open::remove);
    open.add(stream);
    call.start();
    return stream;
  }

  private ReadCall readCall(ReadOptions options, long head, Sink sink) {
    return new ReadCall(
        nodes, log, transport.networkThread(), settings.retry(), options, head, sink);
  }

  private static boolean isWide(ReadOptions options) {
    return options.filter().isPresent() && WideFilters.isWide(options.filter().get());
  }

  /** The one head that all parts of a wide read answer from. */
  private CompletableFuture<Long> headOfWide(ReadOptions options) {
    try {
      WideFilters.requireReadable(options.filter().orElseThrow());
    } catch (InvalidArgumentException tooWide) {
      return CompletableFuture.failedFuture(tooWide);
    }
    return headAsync(options.consistency()).thenApply(Head::position);
  }

  @Override
  public CompletableFuture<List<Event>> readAsync(ReadOptions options) {
    return readPageAsync(options).thenApply(EventsPage::events);
  }

  @Override
  public CompletableFuture<EventsPage> readPageAsync(ReadOptions options) {
    if (options.limit() < 1 || options.limit() > MAX_COLLECTED) {
      throw new IllegalArgumentException(
          "a read into memory needs a limit of 1 to " + MAX_COLLECTED + ": " + options.limit());
    }
    requireOpen();
    return isWide(options)
        ? MergedPage.read(
            options,
            headOfWide(options),
            (part, head) -> readPage(part, head, part.deadline().orElse(settings.deadline())))
        : calls.events(options, left -> readPage(options, ReadCall.NONE, left));
  }

  private CompletableFuture<EventsPage> readPage(
      ReadOptions options, long head, Duration deadline) {
    CollectedRead collected = new CollectedRead(completions, options);
    CompletableFuture<EventsPage> future = collected.future();
    ReadCall call = readCall(options, head, collected);
    CompletableFuture<Void> unused = call.head().thenAccept(collected::head);
    failInTime(future, deadline, "the read was not complete");
    AutoCloseable closeable =
        () -> completions.fail(future, new ClientClosedException("the client was closed"));
    open.add(closeable);
    call.start();
    return future.whenComplete(
        (page, error) -> {
          open.remove(closeable);
          call.cancel();
        });
  }

  @Override
  public Paged<Event> readLatest(LatestOptions options) {
    return paged(
        options,
        this::readLatestPageAsync,
        page -> new Pages.Page<>(page.events(), page.asOf(), page.next()));
  }

  @Override
  public CompletableFuture<LatestPage> readLatestPageAsync(LatestOptions options) {
    return calls.latest(options);
  }

  @Override
  public Paged<SourceState> listSources(ListSourcesOptions options) {
    return paged(
        options,
        this::listSourcesPageAsync,
        page -> new Pages.Page<>(page.sources(), page.head(), page.next()));
  }

  @Override
  public CompletableFuture<SourcesPage> listSourcesPageAsync(ListSourcesOptions options) {
    return calls.sources(options);
  }

  /** Fetches pages as they are consumed. */
  private <O, P, T> Paged<T> paged(
      O options, Function<O, CompletableFuture<P>> fetch, Function<P, Pages.Page<O, T>> convert) {
    requireOpen();
    Pages<O, T> pages =
        new Pages<>(
            options, asked -> fetch.apply(asked).thenApply(convert), transport, open::remove);
    open.add(pages);
    return pages;
  }

  @Override
  public CompletableFuture<Long> positionAtAsync(Instant recorded, ReadConsistency consistency) {
    return calls.positionAt(recorded, consistency);
  }

  @Override
  public long positionAt(Instant recorded, ReadConsistency consistency) {
    return await(() -> positionAtAsync(recorded, consistency));
  }

  @Override
  public CompletableFuture<OriginProgress> originProgressAsync(
      String clientId, String bufferId, ReadConsistency consistency) {
    return calls.origin(clientId, bufferId, consistency);
  }

  @Override
  public OriginProgress originProgress(
      String clientId, String bufferId, ReadConsistency consistency) {
    return await(() -> originProgressAsync(clientId, bufferId, consistency));
  }

  @Override
  public CompletableFuture<ChainHash> chainHashAsync(long position) {
    return calls.chainHash(position);
  }

  @Override
  public ChainHash chainHash(long position) {
    return await(() -> chainHashAsync(position));
  }

  // ---- subscribing ----

  @Override
  public Flow.Publisher<SubscriptionItem> subscribe(SubscribeOptions options) {
    Objects.requireNonNull(options, "options");
    Executor executor = settings.executor().orElseGet(transport::networkExecutor);
    return new ItemPublisher(
        executor,
        delivery -> {
          requireOpen();
          open.add(delivery);
          SubscribeCall call = subscribeCall(options, delivery);
          begin(call, options, delivery);
          return call;
        },
        open::remove);
  }

  private SubscribeCall subscribeCall(SubscribeOptions options, Sink sink) {
    return new SubscribeCall(
        nodes,
        log,
        transport.networkThread(),
        settings.retry(),
        options,
        () -> headAsync(ReadConsistency.linearizable()),
        settings.subscriptionSilence(),
        sink);
  }

  /** Starts a subscription, behind the head at this time if that is where it is to start. */
  private void begin(SubscribeCall call, SubscribeOptions options, Sink sink) {
    if (options.start() != SubscribeOptions.AfterHead.INSTANCE) {
      call.begin();
      return;
    }
    // Asked for here, not left to the node: resumed elsewhere before anything was delivered, the
    // subscription would skip what was appended in between.
    CompletableFuture<Head> unused =
        headAsync(ReadConsistency.linearizable())
            .whenComplete(
                (head, error) -> {
                  if (error == null) {
                    call.beginAfter(head.position());
                  } else if (!call.isOver()) {
                    sink.failed(error);
                  }
                });
  }

  @Override
  public Subscription subscribe(SubscribeOptions options, SubscriptionListener listener) {
    Objects.requireNonNull(listener, "listener");
    return ListenerSubscription.start(follow(options), listener);
  }

  @Override
  public SubscriptionStream follow(SubscribeOptions options) {
    Objects.requireNonNull(options, "options");
    requireOpen();
    BlockingItems items = new BlockingItems(transport);
    SubscribeCall call = subscribeCall(options, items);
    items.of(call);
    DefaultSubscriptionStream stream = new DefaultSubscriptionStream(call, items, open::remove);
    open.add(stream);
    begin(call, options, items);
    return stream;
  }

  // ---- the cluster ----

  @Override
  public CompletableFuture<ClusterDescription> describeAsync() {
    return calls.describe();
  }

  @Override
  public ClusterDescription describe() {
    return await(this::describeAsync);
  }

  @Override
  public ClusterAdmin admin() {
    return new DefaultClusterAdmin(unary, settings.deadline(), this::await, List.of());
  }

  @Override
  public CompletableFuture<NodeReport> nodeReportAsync() {
    return calls.nodeReport();
  }

  @Override
  public NodeReport nodeReport() {
    return await(this::nodeReportAsync);
  }

  @Override
  public Optional<UUID> logIdentity() {
    return Uuids.fromBytes(log.identity());
  }

  @Override
  public void forgetLogIdentity() {
    log.forget();
    lookedThrough = new LookedThrough();
  }

  // ---- waiting, and the end ----

  private <T> T await(java.util.function.Supplier<CompletableFuture<T>> call) {
    transport.requireMayWait();
    CompletableFuture<T> future = call.get();
    try {
      return Waiting.await(future);
    } catch (InterruptedException interrupted) {
      future.cancel(false);
      Thread.currentThread().interrupt();
      throw new UnavailableException("interrupted while waiting for the answer", interrupted);
    }
  }

  private void requireOpen() {
    if (closed.get()) {
      throw new ClientClosedException("the client is closed");
    }
  }

  @Override
  public void close() {
    if (!closed.compareAndSet(false, true)) {
      return;
    }
    appender.close();
    batches.close();
    unary.close();
    for (AutoCloseable stream : open) {
      try {
        stream.close();
      } catch (Exception cannotHappen) {
        throw new AssertionError(cannotHappen);
      }
    }
    nodes.close();
    transport.close();
  }
}
