package io.varve.node.api;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.varve.node.scheduling.Time;
import io.varve.node.wire.Errors;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.LogServiceGrpc;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Limits the received data that no service has seen yet: partly received messages, and the
 * flow-control windows of append streams under backpressure. gRPC keeps both in direct memory and
 * bounds them only per call, so many calls at once would starve replication of that memory.
 *
 * <p>gRPC cannot pause a message halfway, so a call over a limit ends with OVERLOADED. Install this
 * as both a tracer factory and an interceptor. Thread-safe.
 */
final class InboundMemoryLimit extends ServerStreamTracer.Factory implements ServerInterceptor {

  /** This much of each message is not counted, so that small requests never fail. */
  private static final int FREE_BYTES = 128 << 10;

  /** A message that has taken longer than this gives way to newer ones. */
  private static final long STALLED_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final int MIN_WINDOW_BYTES = 256 << 10;
  private static final int MAX_WINDOW_BYTES = 1 << 20;

  private static final Context.Key<Upload> UPLOAD = Context.key("varve-upload");

  private final long maxPartialBytes;
  private final int windowBytes;
  private final long maxPaused;
  private final Time time;

  // Guarded by this, and oldest first.
  private final Set<Upload> uploads = new LinkedHashSet<>();
  private final Set<RefusableCall<?, ?>> paused = new LinkedHashSet<>();
  private long partialBytes;

  InboundMemoryLimit(long directMemoryBytes, Time time) {
    // A partial message pins several times its size in receive buffers.
    this.maxPartialBytes = directMemoryBytes / 16;
    this.windowBytes =
        (int) Math.max(MIN_WINDOW_BYTES, Math.min(MAX_WINDOW_BYTES, directMemoryBytes / 256));
    this.maxPaused = Math.max(1, directMemoryBytes / 8 / windowBytes);
    this.time = time;
  }

  /** The flow-control window of each call. gRPC would let it grow to 8 MiB. */
  int windowBytes() {
    return windowBytes;
  }

  @Override
  public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
    return new Upload();
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    if (call.getMethodDescriptor()
        .getFullMethodName()
        .equals(LogServiceGrpc.getAppendStreamMethod().getFullMethodName())) {
      PausableCall<Q, A> stream = new PausableCall<>(call);
      UPLOAD.get().call = stream;
      return stream.listening(
          next.startCall(stream, headers), stream::delivering, () -> resumed(stream));
    }
    RefusableCall<Q, A> other = new RefusableCall<>(call);
    UPLOAD.get().call = other;
    return other.listening(next.startCall(other, headers), message -> message, () -> {});
  }

  private static StatusRuntimeException overloaded(String why) {
    return Statuses.of(Errors.of(ErrorCode.ERROR_CODE_OVERLOADED, why));
  }

  /**
   * Counts more bytes of a message, and returns the calls that must end: stalled ones, or else this
   * one. Only other calls' bytes count against the limit, so one always finishes.
   */
  private synchronized List<Upload> count(Upload upload, long bytes) {
    long now = time.nanoTime();
    if (uploads.add(upload)) {
      upload.sinceNanos = now;
    }
    upload.counted += bytes;
    partialBytes += bytes;
    List<Upload> ended = new ArrayList<>();
    while (uploads.contains(upload) && partialBytes - upload.counted > maxPartialBytes) {
      Upload oldest =
          uploads.stream().filter(other -> !other.equals(upload)).findFirst().orElseThrow();
      Upload loser = now - oldest.sinceNanos > STALLED_NANOS ? oldest : upload;
      release(loser);
      ended.add(loser);
    }
    return ended;
  }

  private synchronized void release(Upload upload) {
    uploads.remove(upload);
    partialBytes -= upload.counted;
    upload.counted = 0;
  }

  /** Ends the stream that has been paused longest, if there are too many. */
  private void paused(RefusableCall<?, ?> stream) {
    RefusableCall<?, ?> oldest;
    synchronized (this) {
      paused.add(stream);
      if (paused.size() <= maxPaused) {
        return;
      }
      oldest = paused.iterator().next();
      paused.remove(oldest);
    }
    oldest.refuse(
        overloaded(
            "too many append streams are waiting for this node, or not reading their responses"));
    // The status may be stuck behind unread responses, so discard what is buffered.
    oldest.request(Integer.MAX_VALUE);
  }

  private synchronized void resumed(RefusableCall<?, ?> stream) {
    paused.remove(stream);
  }

  /** A stream that is paused while it has no request for a message outstanding. */
  private final class PausableCall<Q, A> extends RefusableCall<Q, A> {
    private final AtomicLong requested = new AtomicLong();

    PausableCall(ServerCall<Q, A> call) {
      super(call);
    }

    @Override
    public void request(int messages) {
      if (requested.getAndAdd(messages) == 0) {
        resumed(this);
      }
      super.request(messages);
    }

    Q delivering(Q message) {
      if (requested.decrementAndGet() == 0) {
        paused(this);
        if (requested.get() > 0) {
          resumed(this); // Another thread has resumed it meanwhile.
        }
      }
      return message;
    }
  }

  /** Tracks the message that a call is receiving. */
  private final class Upload extends ServerStreamTracer {
    private volatile @Nullable RefusableCall<?, ?> call;

    // Confined to the transport's thread.
    private long received;
    private boolean closed;

    // Guarded by the limit.
    private long counted;
    private long sinceNanos;

    @Override
    public Context filterContext(Context context) {
      return context.withValue(UPLOAD, this);
    }

    @Override
    public void inboundWireSize(long bytes) {
      received += bytes;
      if (closed || received <= FREE_BYTES) {
        return;
      }
      List<Upload> ended = count(this, Math.min(bytes, received - FREE_BYTES));
      ended.forEach(Upload::refuse);
      if (ended.contains(this)) {
        // Frees the buffers at once. On its own, this would reach the client as a bare CANCELLED.
        throw Status.RESOURCE_EXHAUSTED.asRuntimeException();
      }
    }

    private void refuse() {
      RefusableCall<?, ?> started = call;
      if (started != null) {
        started.refuse(overloaded("this node is receiving too many large messages at once"));
      }
    }

    @Override
    public void inboundMessageRead(int number, long wireBytes, long plainBytes) {
      endMessage();
    }

    @Override
    public void streamClosed(Status status) {
      closed = true;
      endMessage();
    }

    private void endMessage() {
      if (received > FREE_BYTES) {
        release(this);
      }
      received = 0;
    }
  }
}
