package io.varve.gateway.http;

import com.linecorp.armeria.common.HttpObject;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.logging.RequestLogProperty;
import com.linecorp.armeria.common.util.TimeoutMode;
import com.linecorp.armeria.server.ServiceRequestContext;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.reactivestreams.Publisher;

/**
 * Extends a request's timeout while data is flowing, so that large events can cross slow links. A
 * body that stalls or arrives at under 4 kbit/s still times out.
 */
final class SlowLinks {
  private static final long MILLIS_PER_BYTE = 2;

  /** A smaller body crosses any link within the timeout, and is not watched. */
  private static final int SMALL_BYTES = 4 << 10;

  private SlowLinks() {}

  /** Wraps the request so that incoming body data extends the timeout. */
  static HttpRequest whileReceiving(ServiceRequestContext context, HttpRequest request) {
    long declared = request.headers().contentLength();
    if (declared >= 0 && declared <= SMALL_BYTES) {
      return request;
    }
    long start = System.nanoTime();
    AtomicLong granted = new AtomicLong();
    HttpRequest watched =
        request.peekData(data -> {
          // Cap the extension at the elapsed time, so that a stall still fails within one
          // timeout.
          long passed = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start);
          long more = Math.min(data.length() * MILLIS_PER_BYTE, passed - granted.get());
          if (more > 0) {
            granted.addAndGet(more);
            extend(context, more);
          }
        });
    // Wrap as a plain Publisher; otherwise aggregate() peeks only once the whole body has arrived.
    // On another thread, resuming the connection's reads could overtake their suspension, for good.
    Publisher<HttpObject> parts = subscriber -> watched.subscribe(subscriber, context.eventLoop());
    return HttpRequest.of(request.headers(), parts);
  }

  /** Extends the timeout in proportion to the response size. The kernel drops a stalled peer. */
  static void whileSending(ServiceRequestContext context) {
    var _ =
        context
            .log()
            .whenAvailable(RequestLogProperty.RESPONSE_HEADERS)
            .thenAccept(log -> {
              long bytes = log.responseHeaders().contentLength();
              if (bytes > SMALL_BYTES) {
                extend(context, bytes * MILLIS_PER_BYTE);
                // Armeria may have cancelled its timer already. The new one would hold the
                // response.
                var _ = context.log().whenComplete().thenRun(context::clearRequestTimeout);
              }
            });
  }

  /** Avoids Armeria's {@code EXTEND} mode, which restarts the whole timeout. */
  private static void extend(ServiceRequestContext context, long millis) {
    long timeout = context.requestTimeoutMillis();
    if (timeout > 0) {
      context.setRequestTimeoutMillis(TimeoutMode.SET_FROM_START, timeout + millis);
    }
  }
}
