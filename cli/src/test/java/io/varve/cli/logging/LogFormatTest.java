package io.varve.cli.logging;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import ch.qos.logback.core.ConsoleAppender;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.event.KeyValuePair;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** Tests log lines as the program's logging configuration formats them. */
class LogFormatTest {

  private static String line(String format) {
    return line(format, "n1", "no room");
  }

  private static String line(String format, String argument, String cause) {
    LoggerContext context = new LoggerContext();
    // The SLF4J provider normally sets this, but may not be initialized yet.
    context.setMDCAdapter(new LogbackMDCAdapter());
    LogSetup.configure(context, LogFormat.parse(format));
    Logger root = context.getLogger(Logger.ROOT_LOGGER_NAME);
    ConsoleAppender<ILoggingEvent> appender =
        (ConsoleAppender<ILoggingEvent>) ((TimeoutAppender) root.getAppender("stderr")).output();
    LoggingEvent event =
        new LoggingEvent(
            "",
            context.getLogger("io.varve.Test"),
            Level.WARN,
            "{} leads",
            new IOException(cause),
            new Object[] {argument});
    event.setKeyValuePairs(List.of(new KeyValuePair("term", 7)));
    String line = new String(appender.getEncoder().encode(event), StandardCharsets.UTF_8);
    context.stop();
    return line;
  }

  @Test
  void textLineIsFollowedByStackTrace() throws Exception {
    assertThat(line("text").lines())
        .first()
        .asString()
        .matches("\\d{4}-\\d\\d-\\d\\dT[\\d:.]+Z WARN  io.varve.Test n1 leads");
    assertThat(line("text").lines()).anyMatch(line -> line.startsWith("\tat "));
  }

  @Test
  void jsonLineIsSingleObject() throws Exception {
    assertThat(line("json").lines()).hasSize(1);
    JsonNode line = new ObjectMapper().readTree(line("json"));
    assertThat(line.get("time").asString()).endsWith("Z");
    assertThat(line.get("level").asString()).isEqualTo("WARN");
    assertThat(line.get("logger").asString()).isEqualTo("io.varve.Test");
    assertThat(line.get("message").asString()).isEqualTo("n1 leads");
    assertThat(line.get("term").asInt()).isEqualTo(7);
    assertThat(line.get("stack").asString()).startsWith("java.io.IOException: no room");
    assertThat(line.propertyNames())
        .containsExactlyInAnyOrder("time", "level", "logger", "thread", "message", "stack", "term");
  }

  @ParameterizedTest
  @CsvSource({"DEBUG, DEBUG", "INFO, WARN", "WARN, WARN", "ERROR, ERROR"})
  void armeriaLogsItsStartupLinesOnlyAtDebug(String chosen, String armeria) {
    LoggerContext context = new LoggerContext();

    LogSetup.setLevels(context, Level.toLevel(chosen));

    assertThat(context.getLogger("com.linecorp.armeria.common.Flags").getEffectiveLevel())
        .isEqualTo(Level.toLevel(armeria));
    assertThat(context.getLogger("io.varve.gateway.Gateway").getEffectiveLevel())
        .isEqualTo(Level.toLevel(chosen));
  }

  @Test
  void parseDefaultsToTextAndRejectsUnknownFormat() {
    assertThat(LogFormat.parse("")).isEqualTo(LogFormat.TEXT);
    assertThat(LogFormat.parse("json")).isEqualTo(LogFormat.JSON);
    assertThatThrownBy(() -> LogFormat.parse("jsn"))
        .hasMessage("VARVE_LOG_FORMAT must be text or json, not 'jsn'");
  }

  @ParameterizedTest
  @ValueSource(strings = {"text", "json"})
  void controlCharactersAndLineBreaksAreEscaped(String format) {
    String text = "\033[2J\u009b\r\nforged";

    assertThat(line(format, text, text))
        .contains("\\u009b")
        .doesNotContain("\033", "\u009b", "\r", "\nforged");
  }
}
