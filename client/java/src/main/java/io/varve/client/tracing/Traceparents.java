package io.varve.client.tracing;

import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.TraceFlags;
import io.opentelemetry.api.trace.TraceState;
import io.opentelemetry.context.Context;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Converts contexts to and from W3C's format. The application's propagators could use another
 * format, or store baggage in the log.
 */
final class Traceparents {

  /** Versions after 00 may have further fields. */
  private static final Pattern TRACEPARENT =
      Pattern.compile(
          "(?!ff|00.{54})[0-9a-f]{2}-([0-9a-f]{32})-([0-9a-f]{16})-([0-9a-f]{2})(?:-.*)?");

  private Traceparents() {}

  static boolean hasTrace(Context context) {
    return Span.fromContext(context).getSpanContext().isValid();
  }

  /** Returns the empty string outside a trace. */
  static String format(Context context) {
    SpanContext span = Span.fromContext(context).getSpanContext();
    return span.isValid()
        ? String.join("-", "00", span.getTraceId(), span.getSpanId(), span.getTraceFlags().asHex())
        : "";
  }

  /** Returns the root context for malformed text. */
  static Context parse(String traceparent) {
    Matcher parts = TRACEPARENT.matcher(traceparent);
    if (!parts.matches()) {
      return Context.root();
    }
    SpanContext remote =
        SpanContext.createFromRemoteParent(
            parts.group(1),
            parts.group(2),
            TraceFlags.fromHex(parts.group(3), 0),
            TraceState.getDefault());
    return Context.root().with(Span.wrap(remote));
  }
}
