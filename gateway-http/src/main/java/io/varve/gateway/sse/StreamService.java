package io.varve.gateway.sse;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpResponseWriter;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.ResponseHeadersBuilder;
import com.linecorp.armeria.common.logging.RequestLogProperty;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.netty.channel.Channel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.varve.gateway.cluster.Cluster;
import io.varve.gateway.cluster.ServedLogs;
import io.varve.gateway.http.Authenticator;
import io.varve.gateway.http.Caller;
import io.varve.gateway.http.Endpoint;
import io.varve.gateway.http.Exchange;
import io.varve.gateway.http.HttpResponses;
import io.varve.gateway.http.Problem;
import io.varve.gateway.http.ProblemCode;
import io.varve.gateway.http.ProblemException;
import io.varve.gateway.http.Router;
import io.varve.metrics.Metrics;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;

/**
 * {@code GET /v1/stream}: past and live events as Server-Sent Events. A client can resume on any
 * gateway from the last event or checkpoint position, without gaps or duplicates.
 *
 * <p>Streams with the same selection share an upstream subscription and encoded frames. A slow
 * client catches up at its own pace, within {@link StreamOptions#bufferBytes}. Streams survive node
 * failures. Never blocks; thread-safe.
 */
public final class StreamService implements Endpoint {
  private static final MediaType EVENT_STREAM =
      MediaType.EVENT_STREAM.withParameter("charset", "utf-8");

  /** The reconnect delay is jittered from 1 to 3 s to avoid a thundering herd. */
  private static final long MIN_RETRY_MILLIS = 1_000;

  private static final long MAX_RETRY_MILLIS = 3_000;

  private final StreamOptions options;
  private final ServedLogs logs;
  private final Streams streams;
  private final StreamSlots places;

  /**
   * Creates the service for one cluster.
   *
   * @param authenticator periodically rechecks the credentials of open streams
   * @param metrics the registry for the {@code varve_gateway_stream…} metrics
   */
  public StreamService(
      ServedLogs logs, Authenticator authenticator, StreamOptions options, Metrics metrics) {
    this(logs, authenticator, options, metrics, Clock.systemUTC());
  }

  StreamService(
      ServedLogs logs,
      Authenticator authenticator,
      StreamOptions options,
      Metrics metrics,
      Clock clock) {
    this.options = options;
    this.logs = logs;
    this.streams = new Streams(logs, authenticator, options, metrics, clock);
    this.places = new StreamSlots(options.maxStreams(), options.maxStreamsPerClient());
  }

  /** Adds the stream route to a server. */
  public void addTo(ServerBuilder server, Router router) {
    server.service("/v1/stream", router.get(logs.onAny(StreamQuery.operation(this))));
  }

  /**
   * Ends all streams, asking each client to reconnect after a random delay. Stalled clients are
   * disconnected after {@link StreamOptions#drain}. New requests get 503, except that an {@code
   * EventSource}, which would not retry, gets a reconnect frame. Completes when no streams remain.
   * Safe to repeat.
   */
  public CompletableFuture<Void> shutdown() {
    return streams.shutdown();
  }

  @Override
  public CompletableFuture<HttpResponse> answer(Exchange exchange) {
    StreamQuery query = StreamQuery.of(exchange.query(), exchange.headers());
    query.selection().requireRead(exchange.caller());
    exchange.context().clearRequestTimeout();
    if (streams.isClosing()) {
      throw new ProblemException(
          Problem.of(ProblemCode.UNAVAILABLE, "this gateway is shutting down; try another one")
              .retryAfter(Duration.ofSeconds(1)));
    }
    Cluster log = ServedLogs.of(exchange);
    streams.requireCapacityFor(log);
    Runnable place = acquireSlot(exchange.caller());
    long openedNanos = System.nanoTime();
    return StreamStart.find(() -> streams.history(log), query)
        .thenApply(start -> begin(exchange, query, start, openedNanos, place))
        .whenComplete((response, failure) -> {
          if (failure != null) {
            place.run();
          }
        });
  }

  private Runnable acquireSlot(Caller caller) {
    try {
      return places.take(caller);
    } catch (ProblemException full) {
      streams.context().metrics().refused();
      throw full;
    }
  }

  /**
   * An {@code EventSource} never reconnects after an error status, so it gets transient errors, and
   * token expiry on resuming, as frames in a short stream. It is recognized by its {@code Accept}
   * header and the lack of {@code Authorization}, which it cannot send. Polyfills that can are
   * recognized by {@code lastEventId}.
   */
  @Override
  public HttpResponse refuse(RequestHeaders request, Problem problem) {
    boolean polyfill = StreamQuery.isOfEventSource(request.path());
    boolean eventSource =
        request.accept().stream().anyMatch(type -> type.is(MediaType.EVENT_STREAM))
            && (!request.contains(HttpHeaderNames.AUTHORIZATION) || polyfill);
    boolean resumes = polyfill || !request.get(StreamQuery.LAST_EVENT_ID, "").isEmpty();
    Frame last;
    if (eventSource && Retries.isRetryable(problem)) {
      last = Frame.reconnect(problem.detail());
    } else if (eventSource && resumes && problem.code() == ProblemCode.UNAUTHENTICATED) {
      last = Frame.reauthenticate(Instant.now());
    } else {
      return problem.toResponse();
    }
    long wait = problem.retryAfter().map(Duration::toMillis).orElse(0L);
    long millis = Math.max(retryMillis(), wait);
    return HttpResponse.of(
        stream().build(),
        HttpData.ofUtf8(Frame.retry(millis).data().toStringUtf8() + last.data().toStringUtf8()));
  }

  private static ResponseHeadersBuilder stream() {
    return ResponseHeaders.builder(HttpStatus.OK)
        .contentType(EVENT_STREAM)
        .set(HttpHeaderNames.CACHE_CONTROL, "no-cache, no-transform")
        .set("x-accel-buffering", "no");
  }

  private static long retryMillis() {
    return ThreadLocalRandom.current().nextLong(MIN_RETRY_MILLIS, MAX_RETRY_MILLIS + 1);
  }

  private HttpResponse begin(
      Exchange exchange, StreamQuery query, StreamStart start, long openedNanos, Runnable place) {
    HttpResponseWriter out = HttpResponse.streaming();
    out.write(stream().set(HttpResponses.LOG_IDENTITY, start.logIdentity().toString()).build());
    ClientStream stream =
        new ClientStream(
            streams.context(),
            streams.fetcher(),
            start.history(),
            query,
            new StreamAccess(
                logs.shares(), start.history().log(), query.selection(), exchange.caller()),
            start.after(),
            start.head(),
            openedNanos,
            exchange.context().eventLoop().withoutContext(),
            out);
    applyStallTimeout(exchange.context());
    List<Frame> first = new ArrayList<>();
    first.add(Frame.retry(retryMillis()));
    first.add(Frame.hello(start.logIdentity(), start.head()));
    start
        .reset()
        .ifPresent(reason -> first.add(Frame.reset(Optional.of(start.logIdentity()), reason)));
    streams.begin(
        stream,
        Session.credentials(exchange.headers()),
        exchange.caller(),
        first,
        start.reset().isPresent());
    // Registered last, so that Streams sees begin() before ended().
    CompletableFuture<Void> _ =
        out.whenComplete()
            .handle((ended, failure) -> {
              place.run();
              streams.ended(stream);
              return null;
            });
    return out;
  }

  /**
   * Sets TCP_USER_TIMEOUT to {@link StreamOptions#stallLimit}. Otherwise the kernel would drop a
   * stalled client after the idle timeout.
   */
  private void applyStallTimeout(ServiceRequestContext ctx) {
    if (!ctx.log().isAvailable(RequestLogProperty.SESSION)) {
      return;
    }
    Channel channel = ctx.log().ensureAvailable(RequestLogProperty.SESSION).channel();
    if (channel instanceof EpollSocketChannel socket) {
      int millis = (int) Math.min(options.stallLimit().toMillis(), Integer.MAX_VALUE);
      socket
          .eventLoop()
          .execute(() -> {
            if (socket.isOpen()) {
              socket.config().setTcpUserTimeout(millis);
            }
          });
    }
  }
}
