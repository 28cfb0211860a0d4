package io.varve.cli.logging;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import ch.qos.logback.core.AppenderBase;
import io.varve.testing.Eventually;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

class TimeoutAppenderTest {

  @Test
  void blockedOutputBlocksNoCallerAndDroppedLinesAreCounted() {
    CompletableFuture<Void> blocked = new CompletableFuture<>();
    CompletableFuture<Void> released = new CompletableFuture<>();
    List<String> lines = new CopyOnWriteArrayList<>();
    AppenderBase<ILoggingEvent> output =
        new AppenderBase<>() {
          @Override
          protected void append(ILoggingEvent event) {
            blocked.complete(null);
            released.join();
            lines.add(event.getFormattedMessage());
          }
        };
    output.start();
    LoggerContext loggers = new LoggerContext();
    loggers.setMDCAdapter(new LogbackMDCAdapter());
    TimeoutAppender appender = new TimeoutAppender(output);
    appender.setContext(loggers);
    appender.start();
    Logger logger = loggers.getLogger("test");
    logger.addAppender(appender);

    logger.warn("first");
    blocked.join();
    for (int i = 0; i < TimeoutAppender.MAX_QUEUED + 3; i++) {
      logger.warn("line {}", i);
    }
    released.complete(null);

    Eventually.holds(() -> lines.size() == TimeoutAppender.MAX_QUEUED + 2);
    assertThat(lines)
        .startsWith("first", "line 0")
        .endsWith("line 1023", "dropped 3 log lines while the output was blocked");
  }
}
