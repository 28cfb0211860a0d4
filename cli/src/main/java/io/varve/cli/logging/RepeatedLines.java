package io.varve.cli.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Marker;
import org.slf4j.helpers.MessageFormatter;

/**
 * Limits each warning from Ratis or about a refused caller to once in ten minutes, then logs the
 * suppressed count. Ratis would otherwise warn of every attempt to reach an absent member. Messages
 * that differ only in numbers count as equal. Errors always pass. Thread-safe.
 */
public final class RepeatedLines extends TurboFilter {

  /** Name prefixes of the rate-limited loggers. */
  private static final List<String> LOGGERS =
      List.of(
          "org.apache.ratis.",
          "io.varve.node.api.AuthInterceptor",
          "io.varve.node.security.",
          // Logs a stack trace for each message that exceeds the inbound memory limit.
          "io.grpc.netty.shaded.io.grpc.netty.NettyServerStream");

  static final Duration ONCE_IN = Duration.ofMinutes(10);

  /** Size of the LRU cache of distinct messages. */
  static final int MAX_KINDS = 256;

  /** Matches numbers, except within names such as {@code node-3}. */
  private static final Pattern NUMBER = Pattern.compile("(?<![\\w-])\\d[\\d.]*");

  /** Means that the message is suppressed. */
  private static final long NOT_NOW = -1;

  private final LongSupplier nanoTime;
  private final Map<String, Kind> kinds =
      new LinkedHashMap<>(16, 0.75f, true) {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Kind> eldest) {
          return size() > MAX_KINDS;
        }
      };

  /** When a message was last logged, and how often it was suppressed since. */
  private static final class Kind {
    private final long writtenNanos;
    private long leftOut;

    Kind(long writtenNanos) {
      this.writtenNanos = writtenNanos;
    }
  }

  RepeatedLines() {
    this(System::nanoTime);
  }

  RepeatedLines(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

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
        || level != Level.WARN
        || LOGGERS.stream().noneMatch(logger.getName()::startsWith)
        || !level.isGreaterOrEqual(logger.getEffectiveLevel())) {
      return FilterReply.NEUTRAL;
    }
    String text = MessageFormatter.arrayFormat(format, params).getMessage();
    long leftOut = comes(logger.getName() + ' ' + NUMBER.matcher(text).replaceAll("#"));
    if (leftOut == NOT_NOW) {
      return FilterReply.DENY;
    }
    if (leftOut > 0) {
      logger
          .getLoggerContext()
          .getLogger(RepeatedLines.class)
          .warn("suppressed {} lines like the next one", leftOut);
    }
    return FilterReply.NEUTRAL;
  }

  /** Counts an occurrence; returns the suppressed count if it is logged, else {@link #NOT_NOW}. */
  private long comes(String line) {
    long now = nanoTime.getAsLong();
    synchronized (kinds) {
      Kind kind = kinds.get(line);
      if (kind != null && now - kind.writtenNanos < ONCE_IN.toNanos()) {
        kind.leftOut++;
        return NOT_NOW;
      }
      kinds.put(line, new Kind(now));
      return kind == null ? 0 : kind.leftOut;
    }
  }
}
