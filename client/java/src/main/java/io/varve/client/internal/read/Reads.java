package io.varve.client.internal.read;

import io.varve.client.ClientClosedException;
import io.varve.client.EventStream;
import io.varve.client.EventsPage;
import io.varve.client.Head;
import io.varve.client.InvalidArgumentException;
import io.varve.client.Paged;
import io.varve.client.ReadConsistency;
import io.varve.client.ReadOptions;
import io.varve.client.internal.transport.ClientSettings;
import io.varve.client.internal.transport.Completions;
import io.varve.client.internal.transport.Deadlines;
import io.varve.client.internal.transport.LogState;
import io.varve.client.internal.transport.Route;
import io.varve.client.internal.transport.Transport;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Starts finite reads: as a stream, as one page in memory, or page by page. Thread-safe. */
public final class Reads {

  /** How many events {@link #page} holds in memory. */
  private static final long MAX_COLLECTED = 10_000;

  /** The maximum number of events that a node sends in one message. */
  private static final int SMALL_READ = 256;

  private final ClientSettings settings;
  private final Transport transport;
  private final Route route;
  private final LogState log;
  private final PointCalls calls;
  private final ReadBatches batches;
  private final Completions completions;
  private final OpenReads open;
  private final Function<ReadConsistency, CompletableFuture<Head>> readHead;
  private final Deadlines deadlines;

  public Reads(
      ClientSettings settings,
      Transport transport,
      Route route,
      LogState log,
      PointCalls calls,
      ReadBatches batches,
      Completions completions,
      Deadlines deadlines,
      OpenReads open,
      Function<ReadConsistency, CompletableFuture<Head>> readHead) {
    this.settings = settings;
    this.transport = transport;
    this.route = route;
    this.log = log;
    this.calls = calls;
    this.batches = batches;
    this.completions = completions;
    this.open = open;
    this.readHead = readHead;
    this.deadlines = deadlines;
  }

  public EventStream stream(ReadOptions options) {
    open.requireClientOpen();
    if (!isWide(options)) {
      return read(options, ReadCall.NONE);
    }
    MergedEventStream merged =
        new MergedEventStream(
            options, headOfWide(options), this::read, transport::requireMayWait, open::remove);
    open.add(merged);
    return merged;
  }

  /** See {@link io.varve.client.internal.api.InternalClient#readAtLeader}. */
  public EventStream streamAtLeader(ReadOptions options) {
    open.requireClientOpen();
    return read(options, ReadCall.NONE, true);
  }

  /** Starts a blocking read up to {@code head}, which may be {@link ReadCall#NONE}. */
  private EventStream read(ReadOptions options, long head) {
    return read(options, head, false);
  }

  private EventStream read(ReadOptions options, long head, boolean atLeader) {
    BlockingItems items = new BlockingItems(transport);
    ReadCall call = readCall(options, head, items);
    items.of(call);
    Duration deadline = options.deadline().orElse(settings.deadline());
    DefaultEventStream stream =
        new DefaultEventStream(call, items, deadline.toNanos(), open::remove);
    open.add(stream);
    call.start(batches, deadline, atLeader);
    return stream;
  }

  private ReadCall readCall(ReadOptions options, long head, Sink sink) {
    return new ReadCall(
        route, log, transport.networkThread(), settings.retry(), options, head, sink);
  }

  private static boolean isWide(ReadOptions options) {
    return options.filter().isPresent() && WideFilters.isWide(options.filter().get());
  }

  /** Fetches the common head for all parts of a split read. */
  private CompletableFuture<Long> headOfWide(ReadOptions options) {
    try {
      WideFilters.requireReadable(options.filter().orElseThrow());
    } catch (InvalidArgumentException tooWide) {
      return CompletableFuture.failedFuture(tooWide);
    }
    return readHead.apply(options.consistency()).thenApply(Head::position);
  }

  public CompletableFuture<EventsPage> page(ReadOptions options) {
    if (options.limit() < 1 || options.limit() > MAX_COLLECTED) {
      throw new IllegalArgumentException(
          "a read into memory needs a limit of 1 to " + MAX_COLLECTED + ": " + options.limit());
    }
    open.requireClientOpen();
    Duration deadline = options.deadline().orElse(settings.deadline());
    if (isWide(options)) {
      return MergedPage.read(
          options, headOfWide(options), (part, head) -> readPage(part, head, deadline, true));
    }
    return options.limit() > SMALL_READ || options.filter().isPresent()
        ? readPage(options, ReadCall.NONE, deadline, true)
        : calls.events(options, deadline, left -> readPage(options, ReadCall.NONE, left, false));
  }

  private CompletableFuture<EventsPage> readPage(
      ReadOptions options, long head, Duration deadline, boolean batched) {
    CollectedRead collected = new CollectedRead(completions, options);
    CompletableFuture<EventsPage> future = collected.future();
    ReadCall call = readCall(options, head, collected);
    CompletableFuture<Void> _ = call.head().thenAccept(collected::head);
    deadlines.failAfter(future, deadline, "the read did not complete");
    AutoCloseable closeable =
        () -> completions.fail(future, new ClientClosedException("the client was closed"));
    open.add(closeable);
    if (batched) {
      call.start(batches, deadline, false);
    } else {
      call.start();
    }
    return future.whenComplete((page, error) -> {
      open.remove(closeable);
      call.cancel();
    });
  }

  /** Fetches pages as they are consumed. */
  public <O, P, T> Paged<T> paged(
      O options, Function<O, CompletableFuture<P>> fetch, Function<P, Pages.Page<O, T>> convert) {
    open.requireClientOpen();
    Pages<O, T> pages =
        new Pages<>(
            options, asked -> fetch.apply(asked).thenApply(convert), transport, open::remove);
    open.add(pages);
    return pages;
  }
}
