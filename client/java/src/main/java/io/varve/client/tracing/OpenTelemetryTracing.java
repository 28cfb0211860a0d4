package io.varve.client.tracing;

import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanBuilder;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.context.Context;
import io.varve.client.Event;
import io.varve.client.Tracing;
import io.varve.client.internal.append.TraceMetadata;
import io.varve.sources.LogNames;
import java.util.function.Supplier;

/**
 * Reports spans to OpenTelemetry. They carry no payloads, sources, keys, tags or error messages.
 * Thread-safe.
 */
public final class OpenTelemetryTracing implements Tracing {

  private static final String LOG = "messaging.destination.name";

  private final Tracer tracer;

  private OpenTelemetryTracing(Tracer tracer) {
    this.tracer = tracer;
  }

  /** Returns the argument for {@link io.varve.client.VarveClient.Builder#tracing}. */
  public static Tracing of(OpenTelemetry openTelemetry) {
    return new OpenTelemetryTracing(openTelemetry.getTracer("varve-client"));
  }

  @Override
  public String traceparent() {
    return Traceparents.format(Context.current());
  }

  @Override
  public Captured capture() {
    Context context = Context.current();
    return new Captured() {
      @Override
      public <T> T call(Supplier<T> work) {
        return context.wrapSupplier(work).get();
      }
    };
  }

  @Override
  public Span append(String log, int events) {
    // Otherwise every lease renewal would start a trace.
    if (!Traceparents.hasTrace(Context.current())) {
      return Tracing.super.append(log, events);
    }
    return new OpenTelemetrySpan(
        messaging("append", SpanKind.PRODUCER, "send")
            .setAttribute(LOG, LogNames.decode(log))
            .setAttribute("messaging.batch.message_count", events));
  }

  @Override
  public Span command(Class<?> type) {
    return new OpenTelemetrySpan(tracer.spanBuilder("execute " + type.getSimpleName()));
  }

  @Override
  public Span process(String group, String log, Event event, int attempt) {
    return new OpenTelemetrySpan(
        handler("process " + group, event)
            .setParent(contextOf(event))
            .setAttribute(LOG, log)
            .setAttribute("messaging.consumer.group.name", group)
            .setAttribute("varve.attempt", attempt));
  }

  @Override
  public Span project(String name, Event event) {
    Context parent = contextOf(event);
    // Otherwise a rebuild would start a trace for every old event.
    return Traceparents.hasTrace(parent)
        ? new OpenTelemetrySpan(handler("project " + name, event).setParent(parent))
        : Tracing.super.project(name, event);
  }

  private static Context contextOf(Event event) {
    return Traceparents.parse(TraceMetadata.read(event.metadata()));
  }

  private SpanBuilder handler(String name, Event event) {
    return messaging(name, SpanKind.CONSUMER, "process")
        .setAttribute("messaging.message.id", Long.toString(event.position()))
        .setAttribute("varve.event.type", event.type());
  }

  private SpanBuilder messaging(String name, SpanKind kind, String operation) {
    return tracer
        .spanBuilder(name)
        .setSpanKind(kind)
        .setAttribute("messaging.system", "varve")
        // A span's name starts with its operation.
        .setAttribute("messaging.operation.name", name.split(" ", 2)[0])
        .setAttribute("messaging.operation.type", operation);
  }
}
