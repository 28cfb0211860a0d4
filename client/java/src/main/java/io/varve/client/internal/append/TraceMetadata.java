package io.varve.client.internal.append;

import io.varve.client.AppendRequest;
import io.varve.client.Bytes;
import io.varve.client.Origin;
import io.varve.client.Tracing;

/**
 * Reads and writes {@code traceparent} in event metadata. The written bytes depend only on the
 * events and the traceparent, and must stay the same across releases and clients: the log compares
 * a retry with its first attempt.
 */
public final class TraceMetadata {

  private static final String FIELD = "traceparent";

  private TraceMetadata() {}

  /** Returns the traceparent to write into a request's events; empty for none. */
  public static String choose(AppendRequest request, Tracing tracing) {
    if (request.identity() instanceof AppendRequest.Explicit explicit) {
      return explicit.appendId().traceparent();
    }
    // A device resends its events, and copies must equal their originals.
    return request.identity() instanceof Origin || request.recorded().isPresent()
        ? ""
        : tracing.traceparent();
  }

  /** Adds a traceparent to each event that can take one, also those of timers. */
  public static AppendRequest inject(AppendRequest request, String traceparent) {
    return traceparent.isEmpty() || EventMetadata.isLarge(request)
        ? request
        : EventMetadata.map(request, metadata -> EventMetadata.add(metadata, FIELD, traceparent));
  }

  /** Returns the unvalidated traceparent; empty if there is none. */
  public static String read(Bytes metadata) {
    return EventMetadata.read(metadata, FIELD);
  }
}
