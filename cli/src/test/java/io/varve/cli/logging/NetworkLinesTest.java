package io.varve.cli.logging;

import static io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Error.PROTOCOL_ERROR;
import static io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Error.STREAM_CLOSED;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import ch.qos.logback.core.read.ListAppender;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Exception;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the program's logging configuration makes of Netty's lines. */
class NetworkLinesTest {
  private static final String HANDLER = "io.grpc.netty.shaded.io.grpc.netty.NettyServerHandler";

  private final LoggerContext context = new LoggerContext();
  private final ListAppender<ILoggingEvent> logged = new ListAppender<>();

  @BeforeEach
  void configure() {
    context.setMDCAdapter(new LogbackMDCAdapter());
    LogSetup.configure(context, LogFormat.TEXT);
    Logger root = context.getLogger(Logger.ROOT_LOGGER_NAME);
    root.detachAndStopAllAppenders();
    logged.start();
    root.addAppender(logged);
    LogSetup.setLevels(context, Level.INFO);
    context.getLogger("org.apache.ratis").setLevel(Level.WARN);
  }

  @AfterEach
  void stop() {
    context.stop();
  }

  private List<String> lines() {
    return logged.list.stream()
        .map(line -> line + (line.getThrowableProxy() == null ? "" : " with a trace"))
        .toList();
  }

  @ParameterizedTest
  @ValueSource(strings = {HANDLER, "org.apache.ratis.thirdparty.io.grpc.netty.NettyServerHandler"})
  void callerThatLeavesIsNotLogged(String logger) {
    context.getLogger(logger).warn("Stream Error", callerLeft());

    assertThat(lines()).isEmpty();
  }

  private static Http2Exception callerLeft() {
    return Http2Exception.streamError(
        3, STREAM_CLOSED, "Stream closed before write could take place");
  }

  @Test
  void connectionFailureIsOneLineWithItsCause() {
    context
        .getLogger(HANDLER)
        .info("Transport failed", Http2Exception.connectionError(PROTOCOL_ERROR, "HTTP/1.x"));
    context
        .getLogger("io.netty.channel.DefaultChannelPipeline")
        .warn("{} failed", "accept", new IllegalStateException(new IOException("no descriptors")));

    assertThat(lines())
        .containsExactly(
            "[INFO] Transport failed: " + Http2Exception.class.getName() + ": HTTP/1.x",
            "[WARN] accept failed: java.io.IOException: no descriptors");
  }

  @Test
  void loadSheddingIsOneLine() {
    context
        .getLogger(HANDLER)
        .warn("Exception processing message", Status.RESOURCE_EXHAUSTED.asRuntimeException());

    assertThat(lines()).singleElement().asString().endsWith("RESOURCE_EXHAUSTED");
  }

  @Test
  void otherFailuresKeepTheirTraces() {
    context
        .getLogger(HANDLER)
        .warn("a bug", Http2Exception.streamError(3, STREAM_CLOSED, new AssertionError(), "x"));
    context.getLogger(HANDLER).error("an error", new IOException());
    context.getLogger("io.varve.node.Disk").warn("a file", new IOException());
    LogSetup.setLevels(context, Level.DEBUG);
    context.getLogger(HANDLER).warn("while debugging", callerLeft());

    assertThat(lines()).hasSize(4).allMatch(line -> line.endsWith("with a trace"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "io.grpc.netty.shaded.", "org.apache.ratis.thirdparty."})
  void missingNetworkInterfaceIsNotLogged(String shading) throws ClassNotFoundException {
    for (String name : List.of("internal.MacAddressUtil", "NetUtilInitializations")) {
      Class<?> type =
          Class.forName(shading + "io.netty.util." + name, false, getClass().getClassLoader());
      context.getLogger(type).warn("no interface");
    }
    context.getLogger(shading + "io.netty.util.HashedWheelTimer").warn("another warning");

    assertThat(lines()).containsExactly("[WARN] another warning");
  }
}
