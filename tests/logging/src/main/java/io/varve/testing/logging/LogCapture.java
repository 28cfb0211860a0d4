package io.varve.testing.logging;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Predicate;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.LoggerFactory;

/**
 * Captures log lines until it is closed, as {@code LEVEL message} or {@code LEVEL message:
 * exception message}. Thread-safe.
 *
 * <p>Concurrent test classes share their loggers, so every capture has a scope that excludes other
 * tests' lines.
 */
public final class LogCapture implements AutoCloseable {
  private record Line(String logger, String text) {}

  private final Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
  private final Queue<Line> lines = new ConcurrentLinkedQueue<>();
  private final Appender<ILoggingEvent> appender;

  private LogCapture(Predicate<String> inScope) {
    appender =
        new UnsynchronizedAppenderBase<>() {
          @Override
          protected void append(ILoggingEvent event) {
            String text = format(event);
            if (inScope.test(text)) {
              lines.add(new Line(event.getLoggerName(), text));
            }
          }
        };
    appender.start();
    root.addAppender(appender);
  }

  /**
   * Captures the calling thread's lines. Call it in the test method: field initializers and {@code
   * BeforeEach} methods run on other threads.
   */
  public static LogCapture ofCurrentThread() {
    Thread thread = Thread.currentThread();
    return new LogCapture(text -> Thread.currentThread().equals(thread));
  }

  /** Captures the lines of any thread that contain a name, which no other test class may use. */
  public static LogCapture containing(String uniqueName) {
    return new LogCapture(text -> text.contains(uniqueName));
  }

  /** Captures every line. The calling class must be {@link Isolated}. */
  public static LogCapture ofAllThreads() {
    Class<?> caller =
        StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE).getCallerClass();
    if (!caller.isAnnotationPresent(Isolated.class)) {
      throw new IllegalStateException(
          caller.getSimpleName() + " must be @Isolated, or it would capture other tests' lines");
    }
    return new LogCapture(text -> true);
  }

  /** Returns the captured lines of all loggers. */
  public List<String> lines() {
    return lines.stream().map(Line::text).toList();
  }

  /** Returns the captured lines of one logger. */
  public List<String> lines(Class<?> logger) {
    return lines.stream()
        .filter(line -> line.logger().equals(logger.getName()))
        .map(Line::text)
        .toList();
  }

  /** Discards the lines captured so far. */
  public void clear() {
    lines.clear();
  }

  @Override
  public void close() {
    root.detachAppender(appender);
  }

  private static String format(ILoggingEvent event) {
    String text = event.getLevel() + " " + event.getFormattedMessage();
    IThrowableProxy exception = event.getThrowableProxy();
    return exception == null ? text : text + ": " + exception.getMessage();
  }
}
