package io.varve.node.api;

import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerTransportFilter;
import io.grpc.StatusRuntimeException;
import io.varve.metrics.Metrics;
import io.varve.node.wire.Errors;
import io.varve.proto.v1.ErrorCode;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Limits connections. gRPC cannot reject a connection, so calls on excess connections are rejected
 * until a slot is free. Connections without calls are closed as idle. Thread-safe.
 */
final class ConnectionLimit extends ServerTransportFilter implements ServerInterceptor {

  private static final Attributes.Key<Place> PLACE = Attributes.Key.create("varve-place");

  private final int maxConnections;
  private final Semaphore capacity;
  private final AtomicInteger connections = new AtomicInteger();

  ConnectionLimit(int maxConnections, Metrics metrics) {
    this.maxConnections = maxConnections;
    this.capacity = new Semaphore(maxConnections);
    metrics.gauge(
        "varve_grpc_connections_open", "Connections to the gRPC server.", connections::get);
  }

  @Override
  public Attributes transportReady(Attributes attributes) {
    connections.incrementAndGet();
    Place place = new Place();
    place.take();
    return attributes.toBuilder().set(PLACE, place).build();
  }

  @Override
  public void transportTerminated(@Nullable Attributes attributes) {
    // Attributes are null if the connection closed before it was ready.
    Place place = attributes == null ? null : attributes.get(PLACE);
    if (place != null) {
      place.leave();
      connections.decrementAndGet();
    }
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    Place place = call.getAttributes().get(PLACE);
    if (place == null || place.take()) {
      return next.startCall(call, headers);
    }
    StatusRuntimeException refused =
        Statuses.of(
            Errors.of(
                ErrorCode.ERROR_CODE_OVERLOADED,
                "this node serves at most " + maxConnections + " connections"));
    Statuses.close(call, refused);
    return new ServerCall.Listener<>() {};
  }

  /** A connection's claim on one of the limited slots. */
  private final class Place {
    private volatile boolean taken;
    private boolean left;

    /** Tries to acquire a slot; returns whether the connection holds one. */
    boolean take() {
      if (taken) {
        return true;
      }
      synchronized (this) {
        taken = taken || (!left && capacity.tryAcquire());
        return taken;
      }
    }

    synchronized void leave() {
      left = true;
      if (taken) {
        capacity.release();
      }
    }
  }
}
