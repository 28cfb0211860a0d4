package io.varve.client.internal.groups;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.varve.client.ClientClosedException;
import io.varve.client.OverloadedException;
import io.varve.client.UnavailableException;
import io.varve.client.VarveException;
import io.varve.client.internal.api.Answer;
import io.varve.client.internal.api.DeliveryStream;
import io.varve.client.internal.read.OpenReads;
import io.varve.client.internal.transport.Address;
import io.varve.client.internal.transport.Failure;
import io.varve.client.internal.transport.Nodes;
import io.varve.client.internal.transport.Route;
import io.varve.proto.v1.Claim;
import io.varve.proto.v1.ConsumeRequest;
import io.varve.proto.v1.ConsumeResponse;
import io.varve.proto.v1.GroupServiceGrpc;
import io.varve.proto.v1.Join;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** One {@code Consume} stream on a dedicated connection. Granted credit bounds its buffer. */
public final class ConsumeCall extends ClientCall.Listener<ConsumeResponse>
    implements DeliveryStream {
  /** Nodes send a heartbeat every 2 s. */
  private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final int MAX_ANSWERS = 2_048;

  private final Route route;
  private final Nodes nodes;
  private final Address address;
  private final ManagedChannel channel;
  private final ClientCall<ConsumeRequest, ConsumeResponse> call;
  private final Executor sender;
  private final OpenReads open;
  private final Join join;

  // Guarded by this.
  private final Deque<ConsumeResponse> responses = new ArrayDeque<>();
  private ConsumeRequest.Builder unsent;
  private boolean isFlushDue;
  private boolean leaves;
  private long receivedNanos = System.nanoTime();
  private @Nullable VarveException end;

  private ConsumeCall(Route route, Nodes nodes, Executor sender, OpenReads open, Join join) {
    this.route = route;
    this.nodes = nodes;
    this.address = nodes.leaderOrAny();
    this.channel = nodes.lease(address);
    this.call = channel.newCall(GroupServiceGrpc.getConsumeMethod(), CallOptions.DEFAULT);
    this.sender = sender;
    this.open = open;
    this.join = join;
    this.unsent = ConsumeRequest.newBuilder().setJoin(join);
  }

  /**
   * Starts a stream, which also ends when the client closes.
   *
   * @param sender a single-threaded executor; credit and answers are batched until it runs
   */
  public static DeliveryStream begin(
      Route route, Nodes nodes, Executor sender, OpenReads open, Join join) {
    open.requireClientOpen();
    ConsumeCall stream = new ConsumeCall(route, nodes, sender, open, join);
    open.add(stream);
    stream.call.start(stream, new Metadata());
    stream.call.request(Integer.MAX_VALUE);
    stream.grant(0);
    return stream;
  }

  @Override
  public Optional<News> poll(Duration timeout) throws InterruptedException {
    return next(timeout.toNanos())
        .map(response ->
            new News(
                response.hasGroup()
                    ? Optional.of(GroupMessages.group(response.getGroup()))
                    : Optional.empty(),
                GroupMessages.deliveries(response.getDeliveriesList()),
                new Answer.Receipt(response.getConfirmedList(), response.getLateList()),
                response.getIdle(),
                cancelled(response)));
  }

  private List<Long> cancelled(ConsumeResponse response) {
    if (!response.hasGroup()) {
      return response.getCancelledList();
    }
    Set<Long> kept = new HashSet<>(response.getKeptList());
    response.getCancelledList().forEach(kept::remove);
    return join.getClaimsList().stream()
        .map(Claim::getDelivery)
        .filter(number -> !kept.contains(number))
        .toList();
  }

  private synchronized Optional<ConsumeResponse> next(long timeoutNanos)
      throws InterruptedException {
    long began = System.nanoTime();
    while (responses.isEmpty()) {
      long now = System.nanoTime();
      if (now - receivedNanos >= SILENCE_NANOS && end == null) {
        nodes.failed(address);
        cut(
            new UnavailableException(
                address + " has been silent for 10 s", new TimeoutException()));
      }
      if (end != null) {
        throw end;
      }
      if (now - began >= timeoutNanos) {
        return Optional.empty();
      }
      TimeUnit.NANOSECONDS.timedWait(
          this, Math.min(timeoutNanos - (now - began), SILENCE_NANOS - (now - receivedNanos)));
    }
    ConsumeResponse first = responses.remove();
    // Deliveries that cannot be claimed end with the call; its confirmations remain valid.
    return Optional.of(
        end == null || join.getResumable() ? first : first.toBuilder().clearDeliveries().build());
  }

  @Override
  public synchronized void grant(int credit) {
    unsent.setCredit(unsent.getCredit() + credit);
    flushSoon();
  }

  @Override
  public synchronized void answer(Answer answer) {
    if (end != null || leaves) {
      return;
    }
    unsent.addAnswers(GroupMessages.answer(answer));
    flushSoon();
  }

  private void flushSoon() {
    if (!isFlushDue && !leaves) {
      isFlushDue = true;
      inOrder(this::flush);
    }
  }

  private void flush() {
    ConsumeRequest request = takeUnsent();
    while (request.getAnswersCount() > MAX_ANSWERS) {
      List<io.varve.proto.v1.Answer> all = request.getAnswersList();
      call.sendMessage(
          request.toBuilder().clearAnswers().addAllAnswers(all.subList(0, MAX_ANSWERS)).build());
      request =
          ConsumeRequest.newBuilder().addAllAnswers(all.subList(MAX_ANSWERS, all.size())).build();
    }
    call.sendMessage(request);
  }

  private synchronized ConsumeRequest takeUnsent() {
    isFlushDue = false;
    ConsumeRequest request = unsent.build();
    unsent = ConsumeRequest.newBuilder();
    return request;
  }

  @Override
  public synchronized void leave() {
    if (!leaves) {
      leaves = true;
      inOrder(call::halfClose);
    }
  }

  @Override
  public synchronized void close() {
    cut(new ClientClosedException("the stream of deliveries is closed"));
  }

  private void cut(VarveException why) {
    inOrder(() -> call.cancel(why.getMessage(), null));
    ended(why);
  }

  /** Serializes operations on the gRPC call, and drops them once it has ended. */
  private void inOrder(Runnable step) {
    try {
      if (end == null) {
        sender.execute(step);
      }
    } catch (RejectedExecutionException closed) {
      ended(new ClientClosedException("the client is closed"));
    }
  }

  private synchronized void ended(VarveException why) {
    if (end == null) {
      end = why;
    }
    open.remove(this);
    notifyAll();
  }

  private synchronized boolean hasEnded() {
    return end != null;
  }

  @Override
  public void onHeaders(Metadata headers) {
    var _ = nodes.learn(headers);
    nodes.answered(address);
  }

  @Override
  public synchronized void onMessage(ConsumeResponse response) {
    receivedNanos = System.nanoTime();
    if (!response.equals(ConsumeResponse.getDefaultInstance())) {
      responses.add(response);
      notifyAll();
    }
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    nodes.release(address, channel, !status.isOk());
    if (status.isOk()) {
      ended(new ClientClosedException("the consumer has left"));
      return;
    }
    Failure failure =
        route.afterFailure(nodes, Failure.of(status, trailers, nodes.nameOf(address)));
    // A node that names the leader is healthy; one that does not may be partitioned.
    if (nodes.learn(trailers).isEmpty() && failure.blamesNode() && !hasEnded()) {
      nodes.failed(address);
    }
    VarveException why = failure.exception();
    ended(
        failure.retriable() && !(why instanceof OverloadedException)
            ? new UnavailableException(String.valueOf(why.getMessage()), why)
            : why);
  }
}
