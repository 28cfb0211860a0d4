package io.varve.cli.logging;

import static java.nio.charset.StandardCharsets.UTF_8;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.jul.LevelChangePropagator;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.encoder.Encoder;
import ch.qos.logback.core.spi.ContextAwareBase;
import java.util.List;
import net.logstash.logback.encoder.LogstashEncoder;
import net.logstash.logback.fieldnames.LogstashFieldNames;

/**
 * Configures logging in code, since parsing XML would delay every command. Setting {@code
 * logback.configurationFile} overrides it. Logback loads this class as a service.
 */
public final class LogSetup extends ContextAwareBase implements Configurator {
  @Override
  public ExecutionStatus configure(LoggerContext loggers) {
    if (System.getProperty("logback.configurationFile") != null
        || LogSetup.class.getResource("/logback-test.xml") != null) {
      return ExecutionStatus.INVOKE_NEXT_IF_ANY;
    }
    configure(loggers, LogFormat.chosen());
    return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
  }

  static void configure(LoggerContext loggers, LogFormat format) {
    loggers.addTurboFilter(new ConnectionFailures());
    RepeatedLines repeated = new RepeatedLines();
    repeated.setContext(loggers);
    repeated.start();
    loggers.addTurboFilter(repeated);

    // Lets java.util.logging drop disabled messages before they cross the bridge.
    LevelChangePropagator levels = new LevelChangePropagator();
    levels.setContext(loggers);
    levels.start();
    loggers.addListener(levels);

    Logger root = loggers.getLogger(Logger.ROOT_LOGGER_NAME);
    root.addAppender(standardError(loggers, format == LogFormat.JSON ? json() : text()));
    setLevels(loggers, level("varve.log.level", "WARN"));
  }

  static void setLevels(LoggerContext loggers, Level level) {
    loggers.getLogger(Logger.ROOT_LOGGER_NAME).setLevel(level);
    if (level.equals(Level.INFO)) {
      // At INFO, Armeria lists its flags and platform on every start.
      loggers.getLogger("com.linecorp.armeria").setLevel(Level.WARN);
    }
    // Ratis is noisy during normal elections.
    loggers.getLogger("org.apache.ratis").setLevel(level("varve.log.ratis", "ERROR"));
    // gRPC logs several stack traces a second for an unresolvable peer; the node logs it once.
    String channels = "io.grpc.internal.ManagedChannelImpl";
    loggers.getLogger(channels).setLevel(Level.ERROR);
    loggers.getLogger("org.apache.ratis.thirdparty." + channels).setLevel(Level.ERROR);
    // Netty warns if there is no network interface. It needs none for its channel ids, and a bind
    // or connection that needs one reports its own failure.
    for (String shading : List.of("", "io.grpc.netty.shaded.", "org.apache.ratis.thirdparty.")) {
      for (String name : List.of("internal.MacAddressUtil", "NetUtilInitializations")) {
        loggers.getLogger(shading + "io.netty.util." + name).setLevel(Level.ERROR);
      }
    }
  }

  /** The launcher sets the property by command; the environment overrides it. */
  private static Level level(String property, String otherwise) {
    return Level.toLevel(
        System.getenv().getOrDefault("VARVE_LOG_LEVEL", System.getProperty(property, otherwise)));
  }

  /** Standard output is for results. */
  private static TimeoutAppender standardError(
      LoggerContext loggers, Encoder<ILoggingEvent> encoder) {
    encoder.setContext(loggers);
    encoder.start();
    ConsoleAppender<ILoggingEvent> appender = new ConsoleAppender<>();
    appender.setContext(loggers);
    appender.setTarget("System.err");
    appender.setEncoder(new PrintableEncoder(encoder));
    appender.start();
    TimeoutAppender guarded = new TimeoutAppender(appender);
    guarded.setContext(loggers);
    guarded.setName("stderr");
    guarded.start();
    return guarded;
  }

  private static Encoder<ILoggingEvent> text() {
    PatternLayoutEncoder encoder = new PatternLayoutEncoder();
    encoder.setCharset(UTF_8);
    encoder.setPattern("%d{yyyy-MM-dd'T'HH:mm:ss.SSS'Z',UTC} %-5level %logger{20} %msg%n");
    return encoder;
  }

  private static Encoder<ILoggingEvent> json() {
    LogstashFieldNames names = new LogstashFieldNames();
    names.setTimestamp("time");
    names.setLogger("logger");
    names.setThread("thread");
    names.setStackTrace("stack");
    names.setLevelValue(LogstashFieldNames.IGNORE_FIELD_INDICATOR);
    names.setVersion(LogstashFieldNames.IGNORE_FIELD_INDICATOR);
    LogstashEncoder encoder = new LogstashEncoder();
    encoder.setTimeZone("UTC");
    encoder.setIncludeContext(false);
    encoder.setFieldNames(names);
    return encoder;
  }
}
