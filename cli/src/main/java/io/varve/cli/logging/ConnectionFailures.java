package io.varve.cli.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import com.google.common.base.Throwables;
import io.grpc.Status;
import java.io.IOException;
import java.security.GeneralSecurityException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Marker;
import org.slf4j.helpers.FormattingTuple;
import org.slf4j.helpers.MessageFormatter;

/**
 * Logs a connection's I/O, TLS or HTTP/2 failure on one line, since its stack trace shows only
 * Netty's event loop. Other exceptions keep their traces, and so does everything at DEBUG.
 */
final class ConnectionFailures extends TurboFilter {

  /** Netty's message for a response that was unsent when its caller left, which is normal. */
  private static final String CALLER_LEFT = "Stream closed before write could take place";

  @Override
  public FilterReply decide(
      @Nullable Marker marker,
      Logger logger,
      Level level,
      @Nullable String format,
      Object @Nullable [] params,
      @Nullable Throwable failure) {
    // A null format is a level check such as isWarnEnabled().
    if (format == null
        || (level != Level.INFO && level != Level.WARN)
        || !isNetty(logger.getName())
        || logger.isDebugEnabled()) {
      return FilterReply.NEUTRAL;
    }
    FormattingTuple line = MessageFormatter.arrayFormat(format, params);
    Throwable thrown = failure != null ? failure : line.getThrowable();
    if (thrown == null) {
      return FilterReply.NEUTRAL;
    }
    Throwable cause = Throwables.getRootCause(thrown);
    if (!isConnectionFailure(cause)) {
      return FilterReply.NEUTRAL;
    }
    if (!CALLER_LEFT.equals(cause.getMessage())) {
      logger
          .atLevel(level == Level.WARN ? org.slf4j.event.Level.WARN : org.slf4j.event.Level.INFO)
          .log("{}: {}", line.getMessage(), cause.toString());
    }
    return FilterReply.DENY;
  }

  /** Matches every shaded copy of Netty, and of gRPC's transport. */
  private static boolean isNetty(String logger) {
    return logger.contains("io.netty.") || logger.contains("io.grpc.netty.");
  }

  private static boolean isConnectionFailure(Throwable cause) {
    return cause instanceof IOException
        || cause instanceof GeneralSecurityException
        // The node refuses a message that is still arriving.
        || Status.fromThrowable(cause).getCode() == Status.Code.RESOURCE_EXHAUSTED
        || cause.getClass().getName().contains(".Http2Exception");
  }
}
