package io.varve.gateway.web;

import com.linecorp.armeria.common.HttpObject;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.logging.RequestLogProperty;
import com.linecorp.armeria.common.util.TimeoutMode;
import com.linecorp.armeria.server.ServiceRequestContext;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.reactivestreams.Publisher;

/**
 * Gives a request more time while its bytes move, so that a large event gets through a slow link. A
 * body that stops, or trickles in at less than 4 kbit/s, still runs out of time.
 */
final class SlowLinks {
  private static final long MILLIS_A_BYTE = 2;

  /** A smaller body crosses any link within the timeout, and is not watched. */
  private static final int SMALL_BYTES = 4 << 10;

  private SlowLinks() {}

  /** The request, whose time is extended by what arrives of its body. */
  static HttpRequest whileReceiving(ServiceRequestContext context, HttpRequest request) {
    long declared = request.headers().contentLength();
    if (declared >= 0 && declared <= SMALL_BYTES) {
      return request;
    }
    long start = System.nanoTime();
    AtomicLong granted = new AtomicLong();
    HttpRequest watched =
        request.peekData(
            data -> {
              // Never more than has passed: silence from now on ends it within the timeout.
              long passed = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start);
              long more = Math.min(data.length() * MILLIS_A_BYTE, passed - granted.get());
              if (more > 0) {
                granted.addAndGet(more);
                extend(context, more);
              }
            });
    // As a mere publisher: aggregating a peeked request peeks only when all of it has arrived.
    @SuppressWarnings("UnnecessaryMethodReference")
    Publisher<HttpObject> parts = watched::subscribe;
    return HttpRequest.of(request.headers(), parts);
  }

  /**
   * Extends the time by what an answer takes to send. The system drops a peer that takes nothing.
   */
  static void whileSending(ServiceRequestContext context) {
    var unused =
        context
            .log()
            .whenAvailable(RequestLogProperty.RESPONSE_HEADERS)
            .thenAccept(
                log -> {
                  long bytes = log.responseHeaders().contentLength();
                  if (bytes > SMALL_BYTES) {
                    extend(context, bytes * MILLIS_A_BYTE);
                  }
                });
  }

  /** Armeria's own {@code EXTEND} counts the whole timeout anew from now. */
  private static void extend(ServiceRequestContext context, long millis) {
    long timeout = context.requestTimeoutMillis();
    if (timeout > 0) {
      context.setRequestTimeoutMillis(TimeoutMode.SET_FROM_START, timeout + millis);
    }
  }
}
