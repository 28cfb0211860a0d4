package io.varve.client.internal.append;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.varve.client.internal.transport.Address;
import io.varve.client.internal.transport.Failure;
import io.varve.client.internal.transport.Network;
import io.varve.client.internal.transport.Nodes;
import io.varve.client.internal.transport.TaskThread;
import io.varve.proto.features.Feature;
import io.varve.proto.v1.AppendStreamResponse;
import io.varve.proto.v1.ErrorCode;
import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One {@code AppendStream} RPC, which carries the {@link AppendStream}s of one log or several. It
 * is cancelled when the last of them leaves. Append thread only.
 */
final class AppendCall extends ClientCall.Listener<AppendStreamResponse> {
  /** How often the node is asked for the leader while appends are being sent. */
  private static final long LEADER_CHECK_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final Address address;
  private final ClientCall<AppendFrame, AppendStreamResponse> call;
  private final TaskThread thread;
  private final Nodes nodes;
  private final Set<AppendStream> streams = new LinkedHashSet<>();

  /** The stream of each unanswered append, oldest first. */
  private final ArrayDeque<AppendStream> senders = new ArrayDeque<>();

  private boolean ready;
  private boolean ending;
  private boolean answeredAny;
  private boolean endedNormally;
  private boolean flushScheduled;
  private long leaderCheckedNanos;
  private @Nullable AppendFrame gathered;

  // What the node's response headers announced.
  private volatile boolean frames;
  private volatile boolean sharedFrames;

  /** Set once gRPC calls back on another thread; later callbacks are queued to keep their order. */
  private volatile boolean offThread;

  /** Creates a call, which starts when its first stream joins. */
  AppendCall(Address address, ManagedChannel channel, Nodes nodes, Network network) {
    this.address = address;
    this.call = channel.newCall(AppendFrame.METHOD, CallOptions.DEFAULT);
    this.thread = network.appendThread();
    this.nodes = nodes;
    this.leaderCheckedNanos = network.clock().nanoTime();
  }

  Nodes nodes() {
    return nodes;
  }

  Address address() {
    return address;
  }

  boolean answeredAny() {
    return answeredAny;
  }

  /** Whether the node closed the call with OK, so that no unanswered append has committed. */
  boolean endedNormally() {
    return endedNormally;
  }

  /** Whether no further stream may join. */
  boolean isEnding() {
    return ending;
  }

  /** Returns true at most once per interval, however many logs share the call. */
  boolean takeLeaderCheck(long now) {
    if (now - leaderCheckedNanos < LEADER_CHECK_NANOS) {
      return false;
    }
    leaderCheckedNanos = now;
    return true;
  }

  void join(AppendStream stream) {
    streams.add(stream);
    if (streams.size() == 1) {
      call.start(this, Feature.announceAll(new Metadata()));
      // The send windows already bound the responses.
      call.request(Integer.MAX_VALUE);
    } else if (ready) {
      boolean _ = thread.execute(stream::opened);
    }
  }

  void leave(AppendStream stream, String why) {
    if (streams.remove(stream) && streams.isEmpty()) {
      ending = true;
      gathered = null;
      call.cancel(why, null);
    }
  }

  void send(AppendStream from, byte[] log, AppendOp op, int timeoutMillis) {
    senders.add(from);
    if (gathered == null
        || !(gathered.isFor(log) ? frames : sharedFrames)
        || !gathered.add(log, op.body, op.encodedId, timeoutMillis)) {
      sendGathered();
      gathered = new AppendFrame(log, op.body, op.encodedId, timeoutMillis);
    }
  }

  /** Sends the gathered appends, after the queued tasks of other logs have added theirs. */
  void flush() {
    if (streams.size() == 1) {
      sendGathered();
    } else if (!flushScheduled) {
      flushScheduled =
          thread.execute(() -> {
            flushScheduled = false;
            sendGathered();
          });
    }
  }

  private void sendGathered() {
    AppendFrame frame = gathered;
    gathered = null;
    if (frame != null) {
      call.sendMessage(frame);
    }
  }

  private void onThread(Runnable task) {
    if (!offThread && thread.isCurrent()) {
      task.run();
    } else {
      offThread = true;
      // A closed client drops the task; no caller is waiting by then.
      var _ = thread.execute(task);
    }
  }

  @Override
  public void onReady() {
    onThread(() -> {
      if (!ready) {
        ready = true;
        List.copyOf(streams).forEach(AppendStream::opened);
      }
    });
  }

  @Override
  public void onHeaders(Metadata headers) {
    frames = Feature.FRAMES.isAnnouncedIn(headers);
    sharedFrames = Feature.SHARED_FRAMES.isAnnouncedIn(headers);
    nodes.learn(headers);
  }

  @Override
  public void onMessage(AppendStreamResponse message) {
    onThread(() -> {
      dispatch(message);
      message.getFurtherList().forEach(this::dispatch);
    });
  }

  private void dispatch(AppendStreamResponse response) {
    answeredAny = true;
    // The node ends the call after an unknown outcome.
    ending |= response.getError().getCode() == ErrorCode.ERROR_CODE_OUTCOME_UNKNOWN;
    AppendStream sender = senders.poll();
    if (sender != null) {
      sender.answered(response);
    } else {
      call.cancel("a response without a request", null);
      end(Failure.local("the node sent a response without a request"));
    }
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    nodes.learn(trailers);
    onThread(() -> {
      endedNormally = status.isOk();
      end(
          endedNormally
              ? Failure.local(address + " ended the stream")
              : Failure.of(status, trailers, nodes.nameOf(address)));
    });
  }

  private void end(Failure failure) {
    ending = true;
    gathered = null;
    List<AppendStream> ended = List.copyOf(streams);
    streams.clear();
    ended.forEach(stream -> stream.ended(failure));
  }
}
