package io.varve.client;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Creates the spans of a client and of its commands, projections and consumers. {@code
 * OpenTelemetryTracing} implements it; this interface keeps OpenTelemetry optional. The default
 * methods trace nothing. Thread-safe.
 */
public interface Tracing {

  /** Returns the instance that traces nothing. */
  static Tracing none() {
    return NoTracing.INSTANCE;
  }

  /** Returns this thread's W3C {@code traceparent}; empty outside a trace. */
  default String traceparent() {
    return "";
  }

  /** Captures this thread's context for work on other threads. */
  default Captured capture() {
    return NoTracing.INSTANCE;
  }

  /** Starts the span of an append of this many events, if this thread is in a trace. */
  default Span append(String log, int events) {
    return NoTracing.INSTANCE;
  }

  /** Starts the span of a command. */
  default Span command(Class<?> type) {
    return NoTracing.INSTANCE;
  }

  /** Starts the span of a group's handler, in the event's trace or a new one. */
  default Span process(String group, String log, Event event, int attempt) {
    return NoTracing.INSTANCE;
  }

  /** Starts the span of a projection's or subscriber's handler, if the event has a trace. */
  default Span project(String name, Event event) {
    return NoTracing.INSTANCE;
  }

  /**
   * A started span. Call one method, once: it makes the span current, runs the work and ends the
   * span. Exceptions propagate.
   */
  interface Span {
    /** Runs work without a result. */
    <E extends Exception> void run(Work<E> work) throws E;

    /** Runs work and returns its result. */
    <T> T call(Supplier<T> work);

    /** Starts work and returns its own future, whose completion ends the span. */
    <T> CompletableFuture<T> callAsync(Supplier<CompletableFuture<T>> work);
  }

  /** A captured context. Reusable and thread-safe. */
  interface Captured {
    /** Runs work on this thread, in the context. */
    <T> T call(Supplier<T> work);
  }

  /**
   * Work inside a span.
   *
   * @param <E> what it throws
   */
  @FunctionalInterface
  interface Work<E extends Exception> {
    /** Does the work. */
    void run() throws E;
  }
}
