package io.varve.gateway.web;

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
 * Closes an HTTP/2 connection that floods the gateway with requests which it resets at once: they
 * cost the gateway their work, and the sender nothing. The server's own guard counts every reset,
 * also of the streams that the users of a proxy leave, so it is only the last resort. Thread-safe.
 */
public final class ResetFloods {
  private static final Logger LOG = LoggerFactory.getLogger(ResetFloods.class);

  private static final int WINDOW_SECONDS = 10;

  /** How many requests of one connection may be reset before their answer, within the window. */
  private static final int MAX_HASTY = 500;

  /** A request that has lasted so long was waited for. */
  private static final Duration HASTY = Duration.ofSeconds(1);

  /** How many resets of any kind there may be, besides one for every stream that can be open. */
  private static final int MAX_OTHERS = 5_000;

  private static final AttributeKey<Window> WINDOW =
      AttributeKey.valueOf(ResetFloods.class, "window");

  private record Window(long startNanos, int resets) {}

  private ResetFloods() {}

  /** Lets all of a gateway's streams be left at once, should one connection carry them. */
  public static void allowFor(ServerBuilder server, int streams) {
    server.http2MaxResetFramesPerWindow(streams + MAX_OTHERS, WINDOW_SECONDS);
  }

  /** Counts a request if it is reset in haste. */
  static void watch(ServiceRequestContext context) {
    if (!context.sessionProtocol().isMultiplex()) {
      return;
    }
    var unused =
        context
            .log()
            .whenComplete()
            .thenAccept(
                log -> {
                  if (log.responseCause() instanceof ClosedStreamException
                      && log.responseLength() == 0
                      && log.totalDurationNanos() < HASTY.toNanos()
                      && log.channel() != null) {
                    count(log.channel());
                  }
                });
  }

  /** On the connection's own thread. */
  private static void count(Channel connection) {
    long now = System.nanoTime();
    Window last = connection.attr(WINDOW).get();
    Window window =
        last == null || now - last.startNanos() > TimeUnit.SECONDS.toNanos(WINDOW_SECONDS)
            ? new Window(now, 1)
            : new Window(last.startNanos(), last.resets() + 1);
    connection.attr(WINDOW).set(window);
    if (window.resets() == MAX_HASTY + 1 && connection.isActive()) {
      LOG.warn(
          "closed the connection of {}: it reset over {} requests at once within {} s",
          connection.remoteAddress(),
          MAX_HASTY,
          WINDOW_SECONDS);
      // Below the HTTP/2 handler, which would wait for the streams that are left.
      var unused = connection.pipeline().firstContext().close();
    }
  }
}
