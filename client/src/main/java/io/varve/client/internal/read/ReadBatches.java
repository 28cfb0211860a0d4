package io.varve.client.internal.read;

import io.grpc.Metadata;
import io.varve.client.ClientClosedException;
import io.varve.client.ReadConsistency;
import io.varve.client.UnimplementedException;
import io.varve.client.internal.transport.Address;
import io.varve.client.internal.transport.Completions;
import io.varve.client.internal.transport.Failure;
import io.varve.client.internal.transport.Network;
import io.varve.client.internal.transport.Nodes;
import io.varve.client.internal.transport.Route;
import io.varve.client.internal.transport.TaskThread;
import io.varve.client.internal.transport.UnaryCall;
import io.varve.proto.v1.LogServiceGrpc;
import io.varve.proto.v1.ReadBatchRequest;
import io.varve.proto.v1.ReadBatchResponse;
import io.varve.proto.v1.SmallAnswer;
import io.varve.proto.v1.SmallRead;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;

/**
 * Batches small reads into one RPC. A read never waits for a timer or an earlier batch: reads
 * accumulate only while the sending thread is busy.
 *
 * <p>A batch is attempted once. Any read that it leaves unanswered is repeated individually, with
 * the usual retries and errors. Thread-safe.
 */
public final class ReadBatches {
  /** Half of a node's limit, so that node and client overlap their work on a few hundred reads. */
  private static final int MAX_READS = 128;

  /** A batch fails over after this long, or after a third of a read's remaining time if less. */
  private static final long MAX_ATTEMPT_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final Network network;
  private final Completions completions;
  private final TaskThread thread;
  private final Queue<Read<?>> arrivals = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean active = new AtomicBoolean();
  private final Set<Batch> underWay = ConcurrentHashMap.newKeySet();
  private volatile boolean closed;

  public ReadBatches(Network network, Completions completions) {

    this.network = network;
    this.completions = completions;
    this.thread = network.networkThread();
  }

  /**
   * Submits a read.
   *
   * @param convert maps the response to the result; an exception fails the future
   * @param alone performs the read individually within the remaining time
   */
  <T> CompletableFuture<T> read(
      Route route,
      SmallRead request,
      ReadConsistency consistency,
      Duration deadline,
      Function<SmallAnswer, T> convert,
      Function<Duration, CompletableFuture<T>> alone) {
    Nodes nodes = route.known().orElse(null);
    if (nodes == null) {
      return alone.apply(deadline);
    }
    Address node = consistency.answersLocally() ? nodes.any() : nodes.leaderOrAny();
    if (!nodes.takesBatches(node)) {
      return alone.apply(deadline);
    }
    Read<T> read =
        new Read<>(
            new Way(nodes, node, consistency.answersLocally()),
            request,
            network.clock().nanoTime() + deadline.toNanos(),
            convert,
            alone,
            new CompletableFuture<>());
    arrivals.add(read);
    if (closed || (active.compareAndSet(false, true) && !thread.execute(this::send))) {
      close();
    }
    return read.result;
  }

  /** The batching key. Local reads are kept apart so that they do not wait for a read index. */
  private record Way(Nodes nodes, Address node, boolean local) {}

  private record Read<T>(
      Way way,
      SmallRead request,
      long deadlineNanos,
      Function<SmallAnswer, T> convert,
      Function<Duration, CompletableFuture<T>> alone,
      CompletableFuture<T> result) {}

  private void send() {
    active.set(false);
    Map<Way, Batch> filling = new HashMap<>();
    for (Read<?> read = arrivals.poll(); read != null; read = arrivals.poll()) {
      Batch batch = filling.computeIfAbsent(read.way, Batch::new);
      batch.reads.add(read);
      if (batch.reads.size() == MAX_READS) {
        filling.remove(read.way).start();
      }
    }
    filling.values().forEach(Batch::start);
  }

  private <T> void settle(Read<T> read, SmallAnswer answer) {
    if (read.result.isDone()) {
      return;
    }
    try {
      if (answer.hasEvents() || answer.hasSource()) {
        completions.complete(read.result, read.convert.apply(answer));
        return;
      }
      CompletableFuture<T> alone =
          read.alone.apply(
              Duration.ofNanos(Math.max(1, read.deadlineNanos - network.clock().nanoTime())));
      var unused =
          alone.whenComplete(
              (result, failure) -> {
                if (failure == null) {
                  read.result.complete(result);
                } else {
                  read.result.completeExceptionally(failure);
                }
              });
    } catch (RuntimeException refused) {
      completions.fail(read.result, refused);
    }
  }

  /** Fails current and future reads directly, because the thread may be gone. */
  public void close() {
    closed = true;
    for (Read<?> read = arrivals.poll(); read != null; read = arrivals.poll()) {
      failClosed(read);
    }
    underWay.forEach(batch -> batch.reads.forEach(this::failClosed));
  }

  private void failClosed(Read<?> read) {
    completions.fail(read.result, new ClientClosedException("the client is closed"));
  }

  private final class Batch implements UnaryCall.Callback<ReadBatchResponse> {
    private final Nodes nodes;
    private final Address node;
    private final List<Read<?>> reads = new ArrayList<>();

    Batch(Way way) {
      this.nodes = way.nodes;
      this.node = way.node;
    }

    void start() {
      underWay.add(this);
      if (closed) {
        close();
        return;
      }
      ReadBatchRequest.Builder request = ReadBatchRequest.newBuilder();
      long now = network.clock().nanoTime();
      long attempt = MAX_ATTEMPT_NANOS;
      for (Read<?> read : reads) {
        request.addReads(read.request);
        attempt = Math.min(attempt, (read.deadlineNanos - now) / 3);
      }
      UnaryCall.start(
          nodes, node, LogServiceGrpc.getReadBatchMethod(), request.build(), attempt, this);
    }

    @Override
    public void answered(ReadBatchResponse response, Optional<Address> leader) {
      // Complete on the sending thread, so that follow-up reads batch up. Dropped after close.
      boolean unused =
          thread.execute(
              () -> {
                for (int i = 0; i < reads.size(); i++) {
                  settle(
                      reads.get(i),
                      i < response.getAnswersCount()
                          ? response.getAnswers(i)
                          : SmallAnswer.getDefaultInstance());
                }
                underWay.remove(this);
              });
    }

    @Override
    public void failed(Failure failure, Optional<Address> leader) {
      if (failure.exception() instanceof UnimplementedException) {
        // The node was downgraded to an older release.
        nodes.learnFeatures(node, new Metadata());
      } else if (failure.blamesNode()) {
        nodes.failed(node);
      }
      answered(ReadBatchResponse.getDefaultInstance(), leader);
    }
  }
}
