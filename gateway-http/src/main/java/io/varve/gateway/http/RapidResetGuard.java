package io.varve.gateway.http;

import com.linecorp.armeria.common.stream.ClosedStreamException;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.netty.channel.Channel;
import io.netty.util.AttributeKey;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes HTTP/2 connections that mount a rapid reset attack: immediately reset requests cost the
 * gateway work and the sender nothing. Armeria's own limit is only a backstop, because it also
 * counts the legitimate resets of users behind a proxy. Thread-safe.
 */
public final class RapidResetGuard {
  private static final Logger LOG = LoggerFactory.getLogger(RapidResetGuard.class);

  private static final int WINDOW_SECONDS = 10;

  /** The maximum number of rapid resets per connection and window. */
  private static final int MAX_RAPID_RESETS = 500;

  /** A reset is rapid if it comes within this time and before any response data. */
  private static final Duration RAPID_RESET_TIME = Duration.ofSeconds(1);

  /** Armeria's reset limit per window, in addition to one reset per allowed stream. */
  private static final int MAX_OTHERS = 5_000;

  private static final AttributeKey<Window> WINDOW =
      AttributeKey.valueOf(RapidResetGuard.class, "window");

  private record Window(long startNanos, int resets) {}

  private RapidResetGuard() {}

  /** Sets Armeria's limit so that one connection may reset all the gateway's streams at once. */
  public static void allowFor(ServerBuilder server, int streams) {
    server.http2MaxResetFramesPerWindow(streams + MAX_OTHERS, WINDOW_SECONDS);
  }

  /** Counts the request if it ends in a rapid reset. */
  static void watch(ServiceRequestContext context) {
    if (!context.sessionProtocol().isMultiplex()) {
      return;
    }
    var _ =
        context
            .log()
            .whenComplete()
            .thenAccept(log -> {
              if (log.responseCause() instanceof ClosedStreamException
                  && log.responseLength() == 0
                  && log.totalDurationNanos() < RAPID_RESET_TIME.toNanos()
                  && log.channel() != null) {
                count(log.channel());
              }
            });
  }

  /** Runs on the connection's event loop. */
  private static void count(Channel connection) {
    long now = System.nanoTime();
    Window last = connection.attr(WINDOW).get();
    Window window =
        last == null || now - last.startNanos() > TimeUnit.SECONDS.toNanos(WINDOW_SECONDS)
            ? new Window(now, 1)
            : new Window(last.startNanos(), last.resets() + 1);
    connection.attr(WINDOW).set(window);
    if (window.resets() == MAX_RAPID_RESETS + 1 && connection.isActive()) {
      LOG.warn(
          "closed the connection from {}: more than {} rapid HTTP/2 resets within {} s",
          connection.remoteAddress(),
          MAX_RAPID_RESETS,
          WINDOW_SECONDS);
      // Bypass the HTTP/2 handler, which would wait for the remaining streams.
      var _ = connection.pipeline().firstContext().close();
    }
  }
}
