package io.varve.node.api;

import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the partly received messages of all calls. gRPC keeps them in direct memory and bounds
 * only each one, so many large ones at once would starve replication of that memory.
 *
 * <p>gRPC cannot pause a message halfway. The call that exceeds the limit fails instead, which lets
 * the others finish. Thread-safe.
 */
final class InboundMemoryLimit extends ServerStreamTracer.Factory {

  /** This much of each message is not counted, so that small requests never fail. */
  private static final int FREE_BYTES = 128 << 10;

  private final long maxBytes;
  private final AtomicLong total = new AtomicLong();

  /**
   * A call fails only if the other calls hold more than {@code maxBytes}, so one always finishes.
   */
  InboundMemoryLimit(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  @Override
  public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
    return new CallTracer();
  }

  private final class CallTracer extends ServerStreamTracer {
    private long received;
    private boolean closed;

    @Override
    public synchronized void inboundWireSize(long bytes) {
      if (closed) {
        return;
      }
      received += bytes;
      long counted = Math.min(bytes, received - FREE_BYTES);
      if (counted > 0 && total.addAndGet(counted) - received > maxBytes) {
        release();
        // gRPC's deframer ends the call with this status, and frees its buffers.
        throw Status.UNAVAILABLE
            .withDescription("this node is receiving too many large messages at once; retry")
            .asRuntimeException();
      }
    }

    @Override
    public synchronized void inboundMessageRead(int number, long wireBytes, long plainBytes) {
      release();
    }

    @Override
    public synchronized void streamClosed(Status status) {
      closed = true;
      release();
    }

    private void release() {
      if (received > FREE_BYTES) {
        total.addAndGet(FREE_BYTES - received);
      }
      received = 0;
    }
  }
}
